{{- $name := include "kvd.name" . }}
{{- $secret := include "kvd.secret" . | quote }}
{{- $tls := include "kvd.tls" . }}
{{- $host := print "$(POD_NAME)." (include "kvd.domain" .) }}
{{- $own := printf "{matchLabels: {app.kubernetes.io/name: %s}}" $name }}
{{- $scheme := eq $tls "yes" | ternary "HTTPS" "HTTP" }}
{{- $pause := .Values.minReadySeconds | default 30 }}
{{- /* Before 1.34, minReadySeconds does nothing for parallel pods (kubernetes#119234). So the next pod waits before it stops. */}}
{{- $lastSeconds := semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version | ternary (max 5 $pause) 5 }}
{{- include "kvd.checkMachines" . }}
{{- include "kvd.checkTlsStep" . -}}
# The pods differ only in their names. A node's id belongs to its volume: a pod that has lost its volume joins under a new id, and
# replaces the lost member.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # the first pods form the cluster together
  minReadySeconds: {{ $pause }}
  selector: {{ $own }}
  template:
    metadata:
      labels: {{- merge (dict "app.kubernetes.io/name" $name) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "kvd.pod" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add 60 $lastSeconds }} # `preStop`, then handing over in a second or two; a last write to a slow disk takes some more
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.machines "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {{ $own }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {{ $own }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          labelSelector: {{ $own }}
          maxSkew: 1
          {{- if eq .Values.spread.zones "required" }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: 3 # of two zones, one would hold a majority
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
      containers:
        - name: kvd
          {{- include "kvd.container" . | nindent 10 }}
          {{- if .Values.leaderPriorities }}
          command:
            - sh
            - -c
            - |
              set -- {{ range .Values.leaderPriorities }}{{ int . }} {{ end }}0 0 0 0
              shift "${POD_NAME##*-}"
              exec env {{ if eq $tls "yes" }}-u KVD_LISTEN {{ end }}KVD_LEADER_PRIORITY="$1" kvd
          {{- else if eq $tls "yes" }}
          command: [env, -u, KVD_LISTEN, kvd] # the image sets it, to a port without TLS
          {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- include "kvd.namespaceVariable" . | nindent 12 }}
            {{- include "kvd.memberVariables" (list . "$(POD_NAME)") | nindent 12 }}
            {{- if ne $tls "yes" }}
            - {name: KVD_LISTEN, value: "*:7000@{{ $host }}:7000"}
            - {name: KVD_PLAIN_LISTEN, value: "*:6379"} # these three tell the host of KVD_LISTEN
            - {name: KVD_ROLE_LISTEN, value: "*:6382"}
            - {name: KVD_SENTINEL_LISTEN, value: "*:26379"}
            {{- end }}
            - {name: KVD_{{ if eq $tls "yes" }}TLS_{{ end }}HTTP_LISTEN, value: "*:8000@{{ $host }}:8000"}
            {{- if ne $tls "no" }}
            - {name: KVD_TLS_LISTEN, value: "*:7443@{{ $host }}:7443"}
            - {name: KVD_TLS_PLAIN_LISTEN, value: "*:6380@{{ $host }}:6380"}
            - {name: KVD_TLS_ROLE_LISTEN, value: "*:6383@{{ $host }}:6383"}
            - {name: KVD_TLS_SENTINEL_LISTEN, value: "*:26380@{{ $host }}:26380"}
            - {name: KVD_TLS_CERT_FILE, value: /etc/kvd-tls/tls.crt}
            - {name: KVD_TLS_KEY_FILE, value: /etc/kvd-tls/tls.key}
            - {name: KVD_TLS_CA_CERT_FILE, value: /etc/kvd-tls/ca.crt}
            - {name: KVD_TLS_AUTH_CLIENTS, value: "no"}
            - {name: KVD_TLS_REPLICATION, value: {{ quote $tls }}}
            {{- end }}
            - {name: KVD_DATA, value: /var/lib/kvd/node} # the top of a volume may have a folder lost+found
            - {name: KVD_SECRET_FILE, value: /etc/kvd/members}
            {{- if .Values.oldMembersKey }}
            - {name: KVD_OLD_SECRET_FILE, value: /etc/kvd/old-members}
            {{- end }}
            - {name: KVD_REQUIREPASS, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: password}}}
            {{- range $setting, $value := merge (dict) (.Values.settings | default dict) (dict "log-format" "json") }}
            - {name: KVD_{{ upper $setting | replace "-" "_" }}, value: {{ include "kvd.settingValue" (list $setting $value) | quote }}}
            {{- end }}
            # For kvcli in the pod.
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: password}}}
            {{- if eq $tls "yes" }}
            - {name: KVCLI_CLUSTER, value: "{{ $host }}:7443"}
            - {name: KVCLI_CACERT, value: /etc/kvd-tls/ca.crt}
            {{- end }}
          ports:
            {{- range $port, $number := include "kvd.ports" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
          lifecycle: # a pod that stops serves on until no service sends it clients any more
            preStop: {exec: {command: [sleep, "{{ $lastSeconds }}"]}}
          startupProbe: # a long log on a slow disk takes its time
            httpGet: {path: /live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          livenessProbe: # a pod without a leader is alive: a restart would not help it
            httpGet: {path: /live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # also tells the rolling upgrade that the pod has caught up
            httpGet: {path: /ready, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvd}
            - {name: secret, mountPath: /etc/kvd, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if ne $tls "no" }}
            - {name: tls, mountPath: /etc/kvd-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: secret
          secret:
            secretName: {{ $secret }}
            defaultMode: 0440
            items:
              - {key: {{ .Values.membersKey | default "members" | quote }}, path: members}
              {{- with .Values.oldMembersKey }}
              - {key: {{ quote . }}, path: old-members}
              {{- end }}
        - {name: tmp, emptyDir: {}}
        {{- if ne $tls "no" }}
        - name: tls
          secret:
            secretName: {{ quote .Values.tls.secret }}
            defaultMode: 0440
            items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "kvd.claim" .Values.storage | nindent 8 }}
