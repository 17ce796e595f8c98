{{- $name := include "kvd.name" . }}
{{- $ports := include "kvd.ports" . | fromYaml -}}
# The names of the pods: {{ $name }}-0.{{ $name }}.NAMESPACE.svc and so on. Cluster and Sentinel clients connect to these.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no pod is ready before the pods have met
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    {{- range $port, $number := omit $ports "plain" "plain-tls" }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
---
# Standalone clients: any pod that is ready serves them, as one Redis server does.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-plain
  labels: {app.kubernetes.io/name: {{ $name }}}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    {{- range $port, $number := pick $ports "plain" "plain-tls" }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
