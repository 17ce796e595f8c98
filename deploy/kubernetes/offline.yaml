# Made from the chart in deploy/helm/kvd by `make manifests`. docs/install-kubernetes.md tells how to use it.
---
# The volume and the settings of the pod kvd-0, without a node: for `kvd restore` and `kvd force-new-cluster`, while no pod of
# the StatefulSet runs. docs/backup.md tells how to use it.
apiVersion: v1
kind: Pod
metadata:
  name: kvd-offline
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 7000
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 7000
    runAsNonRoot: true
    runAsUser: 7000
    seccompProfile:
      type: RuntimeDefault
  terminationGracePeriodSeconds: 1
  containers:
    - name: kvd
      image: "kvd:0.8.0"
      imagePullPolicy: IfNotPresent
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      command: [sleep, infinity]
      env:
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: KVD_ID, value: auto}
        - name: KVD_CLUSTER
          value: "1=kvd-0.kvd.$(POD_NAMESPACE).svc:17000,2=kvd-1.kvd.$(POD_NAMESPACE).svc:17000,3=kvd-2.kvd.$(POD_NAMESPACE).svc:17000"
        - {name: KVD_BUS_LISTEN, value: "*:17000@kvd-0.kvd.$(POD_NAMESPACE).svc:17000"}
        - {name: KVD_DATA, value: /var/lib/kvd/node}
      resources:
        limits:
          memory: 2Gi
        requests:
          cpu: 500m
          memory: 1Gi
      volumeMounts:
        - {name: data, mountPath: /var/lib/kvd}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-kvd-0}}
    - {name: tmp, emptyDir: {}}
