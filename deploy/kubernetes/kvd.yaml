# Made from the chart in deploy/helm/kvd by `make manifests`. docs/install-kubernetes.md tells how to use it.
---
# A drain of machines takes one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvd
  labels: {app.kubernetes.io/name: kvd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: kvd}}
---
# The names of the pods: kvd-0.kvd.NAMESPACE.svc and so on. Cluster and Sentinel clients connect to these.
apiVersion: v1
kind: Service
metadata:
  name: kvd
  labels: {app.kubernetes.io/name: kvd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no pod is ready before the pods have met
  selector: {app.kubernetes.io/name: kvd}
  ports:
    - {name: clients, port: 7000}
    - {name: http, port: 8000}
    - {name: members, port: 17000}
    - {name: role, port: 6382}
    - {name: sentinel, port: 26379}
---
# Standalone clients: any pod that is ready serves them, as one Redis server does.
apiVersion: v1
kind: Service
metadata:
  name: kvd-plain
  labels: {app.kubernetes.io/name: kvd}
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: kvd}
  ports:
    - {name: plain, port: 6379}
---
# The pods differ only in their names. A node's id belongs to its volume: a pod that has lost its volume joins under a new id, and
# replaces the lost member.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvd
  labels: {app.kubernetes.io/name: kvd}
spec:
  serviceName: kvd
  replicas: 3
  podManagementPolicy: Parallel # the first pods form the cluster together
  minReadySeconds: 30
  selector: {matchLabels: {app.kubernetes.io/name: kvd}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kvd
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
      terminationGracePeriodSeconds: 90 # `preStop`, then handing over in a second or two; a last write to a slow disk takes some more
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: kvd}}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          labelSelector: {matchLabels: {app.kubernetes.io/name: kvd}}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: kvd
          image: "kvd:0.8.0"
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KVD_ID, value: auto}
            - name: KVD_CLUSTER
              value: "1=kvd-0.kvd.$(POD_NAMESPACE).svc:17000,2=kvd-1.kvd.$(POD_NAMESPACE).svc:17000,3=kvd-2.kvd.$(POD_NAMESPACE).svc:17000"
            - {name: KVD_BUS_LISTEN, value: "*:17000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:17000"}
            - {name: KVD_LISTEN, value: "*:7000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:7000"}
            - {name: KVD_PLAIN_LISTEN, value: "*:6379"} # these three tell the host of KVD_LISTEN
            - {name: KVD_ROLE_LISTEN, value: "*:6382"}
            - {name: KVD_SENTINEL_LISTEN, value: "*:26379"}
            - {name: KVD_HTTP_LISTEN, value: "*:8000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:8000"}
            - {name: KVD_DATA, value: /var/lib/kvd/node} # the top of a volume may have a folder lost+found
            - {name: KVD_SECRET_FILE, value: /etc/kvd/members}
            - {name: KVD_REQUIREPASS, valueFrom: {secretKeyRef: {name: "kvd", key: password}}}
            - {name: KVD_LOG_FORMAT, value: "json"}
            # For kvcli in the pod.
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: "kvd", key: password}}}
          ports:
            - {name: clients, containerPort: 7000}
            - {name: http, containerPort: 8000}
            - {name: members, containerPort: 17000}
            - {name: plain, containerPort: 6379}
            - {name: role, containerPort: 6382}
            - {name: sentinel, containerPort: 26379}
          lifecycle: # a pod that stops serves on until no service sends it clients any more
            preStop: {exec: {command: [sleep, "30"]}}
          startupProbe: # a long log on a slow disk takes its time
            httpGet: {path: /live, port: http, scheme: HTTP}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          livenessProbe: # a pod without a leader is alive: a restart would not help it
            httpGet: {path: /live, port: http, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # also tells the rolling upgrade that the pod has caught up
            httpGet: {path: /ready, port: http, scheme: HTTP}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvd}
            - {name: secret, mountPath: /etc/kvd, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret:
            secretName: "kvd"
            defaultMode: 0440
            items:
              - {key: "members", path: members}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
