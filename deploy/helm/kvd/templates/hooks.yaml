{{- $name := include "kvd.name" . }}
{{- $label := printf "{app.kubernetes.io/name: %s.hook}" $name }}
{{- define "kvd.hookPod" -}}
{{- $root := first . -}}
{{ include "kvd.pod" $root }}
restartPolicy: Never
containers:
  - name: hook
    {{- include "kvd.container" $root | nindent 4 }}
    command:
      - bash
      - -c
      - |
        {{- $root.Files.Get "hook" | trim | nindent 8 }}
      - hook
      - {{ last . }}
    env:
      {{- include "kvd.namespaceVariable" $root | nindent 6 }}
      - {name: NAME, value: {{ include "kvd.name" $root }}}
      - {name: DOMAIN, value: {{ include "kvd.domain" $root | quote }}}
      - {name: REPLICAS, value: {{ quote $root.Values.replicas }}}
      - {name: TLS, value: {{ include "kvd.tls" $root | quote }}}
      - {name: LOGIN, value: {{ $root.Values.hookUser | default "default" | quote }}}
      # Argo CD runs it before the first install too, when the secrets may be missing.
      - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: {{ $root.Values.hookSecret | default (include "kvd.secret" $root) | quote }}, key: password, optional: true}}}
    resources:
      requests: {cpu: 10m, memory: 16Mi}
      limits: {memory: 64Mi}
{{- with $root.Values.tls.secret }}
    volumeMounts:
      - {name: tls, mountPath: /etc/kvd-tls, readOnly: true}
volumes:
  - name: tls
    secret: {secretName: {{ quote . }}, optional: true, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-prepare
  labels: {{ $label }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240 # less than Helm waits
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ $label }}
      {{- with .Values.hookAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "kvd.hookPod" (list . "prepare") | nindent 6 }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {{ $label }}
  annotations: {{- merge (dict "helm.sh/hook" "test") (.Values.hookAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- include "kvd.hookPod" (list . "test") | nindent 2 }}
