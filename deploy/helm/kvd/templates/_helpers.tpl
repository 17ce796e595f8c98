{{/*
The name of the StatefulSet, and the start of all other names. Prometheus' job must start with "kvd" too.
Pods are selected by this name alone, because the selector of a StatefulSet can never change.
It has no dot, and the labels of the other pods have one. So no other release selects their pods.
*/}}
{{- define "kvd.name" -}}
{{- $name := hasPrefix "kvd" .Release.Name | ternary .Release.Name (print "kvd-" .Release.Name) -}}
{{- if or (gt (len $name) 52) (contains "." $name) -}}
{{- fail (printf "%s cannot name a StatefulSet: choose a release name without dots, and of at most 48 characters" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "kvd.secret" -}}
{{- .Values.secret | default (include "kvd.name" .) -}}
{{- end }}

{{/* no, optional or yes, as the setting tls-replication. */}}
{{- define "kvd.tls" -}}
{{- if .Values.tls.secret }}{{ .Values.tls.required | ternary "yes" "optional" }}{{ else }}no{{ end -}}
{{- end }}

{{/* What follows a pod's name in DNS. The container needs kvd.namespaceVariable. */}}
{{- define "kvd.domain" -}}
{{- include "kvd.name" . }}.$(POD_NAMESPACE).svc
{{- end }}

{{- define "kvd.namespaceVariable" -}}
- {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
{{- end }}

{{/* The first three nodes, for clients that learn the others. */}}
{{- define "kvd.nodes" -}}
{{- range $i := until 3 -}}
{{- if $i }},{{ end }}{{ include "kvd.name" $ }}-{{ $i }}.{{ include "kvd.domain" $ }}:{{ if $.Values.tls.secret }}7443{{ else }}7000{{ end -}}
{{- end -}}
{{- end }}

{{/*
Who a node is, also for `kvd restore`. Takes (list $ "the name of its pod").
The first three pods form the cluster, and others join it. So a change of `replicas` restarts no pod.
*/}}
{{- define "kvd.memberVariables" -}}
{{- $root := first . -}}
{{- $domain := include "kvd.domain" $root -}}
- {name: KVD_ID, value: auto}
- name: KVD_CLUSTER
  value: "{{ range $i := until 3 }}{{ if $i }},{{ end }}{{ add1 $i }}={{ include "kvd.name" $root }}-{{ $i }}.{{ $domain }}:17000{{ end }}"
- {name: KVD_BUS_LISTEN, value: "*:17000@{{ last . }}.{{ $domain }}:17000"}
{{- end }}

{{/* The ports of a node, as a map from name to number. */}}
{{- define "kvd.ports" -}}
members: 17000
http: 8000
{{- if ne (include "kvd.tls" .) "yes" }}
clients: 7000
plain: 6379
role: 6382
sentinel: 26379
{{- end }}
{{- if .Values.tls.secret }}
clients-tls: 7443
plain-tls: 6380
role-tls: 6383
sentinel-tls: 26380
{{- end }}
{{- end }}

{{/* What the specs of all pods have. */}}
{{- define "kvd.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- $context := .Values.podSecurityContext }}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}{{/* it assigns the ids, and refuses others */}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
securityContext: {{- toYaml $context | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* What all containers have. */}}
{{- define "kvd.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* The spec of a volume claim. Takes the values `storage`. */}}
{{- define "kvd.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size }}}}
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* Clients get the CA, but not the nodes' key. */}}
{{- define "kvd.caVolume" -}}
- name: tls
  secret: {secretName: {{ quote .Values.tls.secret }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
