{{- if .Values.example.enabled }}
{{- $name := print (include "kvd.name" .) "-example" }}
{{- $label := print (include "kvd.name" .) ".example" }}
{{- $secret := include "kvd.secret" . | quote -}}
# An application with a gateway as its sidecar (Kubernetes 1.29 or later).
# The application here only counts. Put yours in its place, and let it connect to 127.0.0.1:6379.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $label }}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: {{ $label }}}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ $label }}}
    spec:
      {{- include "kvd.pod" . | nindent 6 }}
      initContainers:
        - name: gateway
          restartPolicy: Always # a sidecar: it starts before the application, and stops after it
          {{- include "kvd.container" . | nindent 10 }}
          args: [gateway]
          env:
            - {name: NODES_NAMESPACE, value: {{ quote .Release.Namespace }}}
            - name: KVD_GATEWAY_NODES # the service keeps its address when all pods have new ones
              value: "{{ include "kvd.nodes" . | replace "POD_" "NODES_" }},{{ include "kvd.name" . }}-plain.$(NODES_NAMESPACE).svc:{{ if .Values.tls.secret }}6380{{ else }}6379{{ end }}"
            - {name: KVD_GATEWAY_PASSWORD, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: password}}}
            - {name: KVD_GATEWAY_HTTP_LISTEN, value: "*:8001"}
            - {name: KVD_GATEWAY_CLIENT_MEMORY, value: 192MiB}
            {{- if .Values.tls.secret }}
            - {name: KVD_GATEWAY_TLS_NODES, value: "yes"}
            - {name: KVD_GATEWAY_TLS_CA_CERT_FILE, value: /etc/kvd-tls/ca.crt}
            {{- end }}
          volumeMounts:
            - {name: gateway, mountPath: /var/lib/kvd} # where it notes a takeover
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/kvd-tls, readOnly: true}
            {{- end }}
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
          {{- include "kvd.container" . | nindent 10 }}
          command: [sh, -c, "trap exit TERM; while sleep 1; do kvcli -p 6379 incr example:counter; done"]
          env:
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: password}}}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
      volumes:
        - {name: gateway, emptyDir: {}}
        {{- if .Values.tls.secret }}
        {{- include "kvd.caVolume" . | nindent 8 }}
        {{- end }}
{{- end }}
