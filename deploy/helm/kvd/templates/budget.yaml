{{- if .Values.disruptionBudget.enabled }}
{{- $name := include "kvd.name" . -}}
# A drain of machines takes one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
{{- end }}
