{{- if (.Values.networkPolicy).enabled }}
{{- $name := include "kvd.name" . }}
{{- $ports := include "kvd.ports" . | fromYaml -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: {{ $ports.members }}}]
      from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}}}
        {{- with .Values.networkPolicy.members }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    - ports: # with and without TLS: while that changes, the pods differ
        {{- range omit (include "kvd.ports" (dict "Values" (dict "tls" (dict "secret" "any" "required" false))) | fromYaml) "members" }}
        - {port: {{ . }}}
        {{- end }}
      from:
        - podSelector:
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                values: [{{ $name }}, {{ $name }}.archive, {{ $name }}.example, {{ $name }}.hook]
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
