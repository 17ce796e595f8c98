# The volume of the pod kvd-0, without a node: for `kvd restore` and `kvd force-new-cluster`, while no pod of the StatefulSet runs.
# The settings are those of kvd-0 in kvd.yaml. docs/backup.md tells how to use it.
apiVersion: v1
kind: Pod
metadata:
  name: kvd-offline
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 7000
    runAsGroup: 7000
    fsGroup: 7000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: kvd
      image: kvd
      command: [sleep, infinity]
      env:
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: KVD_ID, value: auto}
        - name: KVD_CLUSTER
          value: "1=kvd-0.kvd.$(POD_NAMESPACE).svc:17000,2=kvd-1.kvd.$(POD_NAMESPACE).svc:17000,3=kvd-2.kvd.$(POD_NAMESPACE).svc:17000"
        - {name: KVD_BUS_LISTEN, value: "0.0.0.0:17000@kvd-0.kvd.$(POD_NAMESPACE).svc:17000"}
        - {name: KVD_DATA, value: /var/lib/kvd/node}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      resources:
        limits: {memory: 2Gi}
      volumeMounts:
        - {name: data, mountPath: /var/lib/kvd}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-kvd-0}}
    - {name: tmp, emptyDir: {}}
