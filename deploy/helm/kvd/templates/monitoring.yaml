{{- if .Values.monitoring.enabled }}
{{- $monitoring := .Values.monitoring }}
{{- $name := include "kvd.name" . }}
{{- $job := print $name "." .Release.Namespace }}
{{- $labels := merge (dict) ($monitoring.labels | default dict) (dict "app.kubernetes.io/name" $name) -}}
# A ServiceMonitor takes even the user's name from a secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-monitoring-user
  labels: {app.kubernetes.io/name: {{ $name }}}
data:
  username: {{ b64enc $monitoring.user | quote }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  endpoints:
    - port: http
      interval: {{ $monitoring.interval }}
      basicAuth:
        username: {name: {{ $name }}-monitoring-user, key: username}
        password: {name: {{ include "kvd.secretOf" (list . "monitoring") }}, key: password}
      {{- if eq (include "kvd.tls" .) "yes" }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ quote .Values.tls.secret }}, key: ca.crt}}
        serverName: {{ $name }}-0.{{ $job }}.svc # Prometheus connects by address, and all pods have one certificate
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- if $monitoring.alerts }}
---
# The alerts of deploy/prometheus/alerts.yml, for this cluster only.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  groups:
    {{- $only := printf "{job=%q}" $job }}
    {{- range (.Files.Get "alerts.yml" | required "alerts.yml is missing from the chart" | fromYaml).groups }}
    - name: {{ .name }}
      rules:
        # A pod that cannot be scheduled is no target, so it has no `up`. The alerts must see it as down.
        {{- range $i := until (int $.Values.replicas) }}
        - record: kvd:up
          expr: max(up{job="{{ $job }}", instance="{{ $name }}-{{ $i }}"}) or vector(0)
          labels: {job: {{ $job }}, instance: {{ $name }}-{{ $i }}}
        {{- end }}
        {{- range .rules }}
        {{- $expr := regexReplaceAll "\\bkvd_\\w+" .expr (print "${0}" $only) | replace "}{" ", " }}
        {{- $_ := set . "expr" (replace "up{job=~\"kvd.*\"}" (print "kvd:up" $only) $expr) }}
        {{- end }}
        {{- toYaml .rules | nindent 8 }}
    {{- end }}
    {{- if .Values.archive.enabled }}
    - name: kvd-archive
      rules:
        # Nodes know only of an archive that has worked. The chart knows that there should be one.
        - alert: KvdArchiveMissing
          expr: max by (job) (max_over_time(kvd_archive_timestamp_seconds{{ $only }}[24h])) == 0
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: The archive of {{ $job }} has no backup yet, or has not worked for a day
            description: Look at kubectl logs deploy/{{ $name }}-archive.
    {{- end }}
{{- end }}
{{- end }}
