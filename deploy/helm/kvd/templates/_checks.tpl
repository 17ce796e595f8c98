{{/* What values.schema.json cannot check, or not with a clear message. */}}

{{/* The value of a setting as kvd reads it. Takes (list NAME VALUE). YAML has made booleans of yes and no, and floats of numbers. */}}
{{- define "kvd.settingValue" -}}
{{- $setting := first . }}
{{- $value := last . }}
{{- if regexMatch "^(requirepass|cluster-secret|secret-file)$" $setting }}
{{- fail (printf "settings.%s: passwords come from the secret that the value `secret` names" $setting) }}
{{- else if regexMatch "^(id|cluster|join|data|(tls-)?((bus|plain|role|sentinel|http)-)?listen|tls-(cert-file|key-file|ca-cert-file|auth-clients|replication))$" $setting }}
{{- fail (printf "settings.%s: the chart sets this itself" $setting) }}
{{- else if kindIs "bool" $value }}
{{- ternary "yes" "no" $value }}
{{- else if kindIs "string" $value }}
{{- $value }}
{{- else }}
{{- int64 $value }}
{{- end }}
{{- end }}

{{/* A member without TLS and one that requires it cannot talk, so a rolling upgrade between them would stop at its first pod. */}}
{{- define "kvd.checkTlsStep" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvd.name" .) }}
{{- $running := "no" }}
{{- range (first .spec.template.spec.containers).env }}
{{- if eq .name "KVD_TLS_REPLICATION" }}{{ $running = .value }}{{ end }}
{{- end }}
{{- if list $running (include "kvd.tls" $) | sortAlpha | join " " | eq "no yes" }}
{{- fail "A running cluster turns TLS on or off in two steps. First upgrade with tls.secret and tls.required=false, and wait for all pods" }}
{{- end }}
{{- end }}
{{- end }}

{{/* A pod that must leave a shared machine may find no other, or its volume may not follow. The upgrade would stop with that pod down. */}}
{{- define "kvd.checkMachines" -}}
{{- if eq .Values.spread.machines "required" }}
{{- $pods := dict }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "kvd.name" $) . }}
{{- with lookup "v1" "Pod" $.Release.Namespace $pod | dig "spec" "nodeName" "" }}
{{- if hasKey $pods . }}
{{- fail (printf "%s and %s share the machine %s, and spread.machines is `required`. Move one of them first, or pass --set spread.machines=preferred. See docs/releases.md" (get $pods .) $pod .) }}
{{- end }}
{{- $_ := set $pods . $pod }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The secret with the password of a client's user. Takes (list $ "archive") or (list $ "monitoring"). */}}
{{- define "kvd.secretOf" -}}
{{- $client := get (first .).Values (last .) }}
{{- if and (ne $client.user "default") (not $client.secret) }}
{{- fail (printf "%s.secret must name a secret with the password of the user %s" (last .) $client.user) }}
{{- end }}
{{- $client.secret | default (include "kvd.secret" (first .)) | quote }}
{{- end }}
