# Made from the chart in deploy/helm/kvd by `make manifests`. docs/install-kubernetes.md tells how to use it.
---
# An application with a gateway as its sidecar (Kubernetes 1.29 or later).
# The application here only counts. Put yours in its place, and let it connect to 127.0.0.1:6379.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kvd-example
  labels: {app.kubernetes.io/name: kvd.example}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: kvd.example}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kvd.example}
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
      initContainers:
        - name: gateway
          restartPolicy: Always # a sidecar: it starts before the application, and stops after it
          image: "kvd:0.8.0"
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          args: [gateway]
          env:
            - {name: NODES_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - name: KVD_GATEWAY_NODES # the service keeps its address when all pods have new ones
              value: "kvd-0.kvd.$(NODES_NAMESPACE).svc:7000,kvd-1.kvd.$(NODES_NAMESPACE).svc:7000,kvd-2.kvd.$(NODES_NAMESPACE).svc:7000,kvd-plain.$(NODES_NAMESPACE).svc:6379"
            - {name: KVD_GATEWAY_PASSWORD, valueFrom: {secretKeyRef: {name: "kvd", key: password}}}
            - {name: KVD_GATEWAY_HTTP_LISTEN, value: "*:8001"}
            - {name: KVD_GATEWAY_CLIENT_MEMORY, value: 192MiB}
          volumeMounts:
            - {name: gateway, mountPath: /var/lib/kvd} # where it notes a takeover
          startupProbe:
            httpGet: {path: /ready, port: 8001}
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /live, port: 8001}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 32Mi}
            limits: {memory: 512Mi}
      containers:
        - name: counter
          image: "kvd:0.8.0"
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command: [sh, -c, "trap exit TERM; while sleep 1; do kvcli -p 6379 incr example:counter; done"]
          env:
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: "kvd", key: password}}}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
      volumes:
        - {name: gateway, emptyDir: {}}
