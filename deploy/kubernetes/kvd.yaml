# kvd on Kubernetes: three pods with a volume each. docs/install-kubernetes.md tells how to use it.
#
# All pods have the same settings but for their own name. Their ids are theirs by their volumes: a pod that has lost its volume
# joins again under a new id, and takes the place of the lost member (KVD_ID: auto).
#
# The secret `kvd` has two keys. `members` is what the members prove to each other, and `password` is that of the user `default`.
---
# The names of the pods: kvd-0.kvd.NAMESPACE.svc and so on. Clients that know clusters connect here too, to port 7000, and
# those of Sentinel to port 26379: they need the password there too, and the name mymaster.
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
    - {name: sentinel, port: 26379}
    - {name: members, port: 17000}
    - {name: http, port: 8000}
---
# Clients that know no clusters: any pod that is ready serves them, as one Redis server does. For clients outside of Kubernetes make
# this a LoadBalancer or a NodePort.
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
# Nodes of Kubernetes that are drained take one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvd
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: kvd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvd
  labels: {app.kubernetes.io/name: kvd}
spec:
  serviceName: kvd
  replicas: 3
  podManagementPolicy: Parallel # the first three form the cluster together
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: kvd}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kvd}
    spec:
      terminationGracePeriodSeconds: 65 # `preStop`, then handing over in a second or two; a last write to a slow disk takes some more
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7000
        runAsGroup: 7000
        fsGroup: 7000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity: # "required..." instead, if there are enough machines also while one is replaced
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: kvd}}
      containers:
        - name: kvd
          image: kvd
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KVD_ID, value: auto}
            # Those that form the cluster. It stays so when there are more or fewer pods later.
            - name: KVD_CLUSTER
              value: "1=kvd-0.kvd.$(POD_NAMESPACE).svc:17000,2=kvd-1.kvd.$(POD_NAMESPACE).svc:17000,3=kvd-2.kvd.$(POD_NAMESPACE).svc:17000"
            - {name: KVD_BUS_LISTEN, value: "0.0.0.0:17000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:17000"}
            - {name: KVD_LISTEN, value: "0.0.0.0:7000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:7000"}
            - {name: KVD_PLAIN_LISTEN, value: "0.0.0.0:6379"} # these two tell the host of KVD_LISTEN
            - {name: KVD_SENTINEL_LISTEN, value: "0.0.0.0:26379"}
            - {name: KVD_HTTP_LISTEN, value: "0.0.0.0:8000@$(POD_NAME).kvd.$(POD_NAMESPACE).svc:8000"}
            - {name: KVD_DATA, value: /var/lib/kvd/node} # the top of a volume may have a folder lost+found
            - {name: KVD_SECRET_FILE, value: /etc/kvd/members}
            - {name: KVD_REQUIREPASS, valueFrom: {secretKeyRef: {name: kvd, key: password}}}
            - {name: KVD_LOG_FORMAT, value: json}
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: kvd, key: password}}} # for kvcli in the pod
          ports:
            - {name: clients, containerPort: 7000}
            - {name: plain, containerPort: 6379}
            - {name: sentinel, containerPort: 26379}
            - {name: members, containerPort: 17000}
            - {name: http, containerPort: 8000}
          lifecycle: # a pod that stops serves on until no service sends it clients any more
            preStop: {exec: {command: [sleep, "5"]}}
          livenessProbe: # a pod without a leader is alive: a restart would not help it
            httpGet: {path: /live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # also tells the rolling upgrade that the pod has caught up
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvd}
            - {name: secret, mountPath: /etc/kvd, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret: {secretName: kvd, defaultMode: 0440, items: [{key: members, path: members}]}
        - {name: tmp, emptyDir: {}} # for backups on their way out
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
