{{- if .Values.archive.enabled }}
{{- $archive := .Values.archive }}
{{- $name := print (include "kvd.name" .) "-archive" }}
{{- $label := print (include "kvd.name" .) ".archive" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $label }}}
  annotations: {helm.sh/resource-policy: keep} # it outlives the release, as the volumes of the nodes do
spec:
  {{- include "kvd.claim" $archive.storage | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $label }}}
spec:
  replicas: 1
  strategy: {type: Recreate} # a directory has one writer
  selector: {matchLabels: {app.kubernetes.io/name: {{ $label }}}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ $label }}}
    spec:
      {{- include "kvd.pod" . | nindent 6 }}
      containers:
        - name: archive
          {{- include "kvd.container" . | nindent 10 }}
          command:
            - kvcli
            {{- if ne $archive.user "default" }}
            - {{ print "--user=" $archive.user | quote }}
            {{- end }}
            - archive
            - /var/lib/kvd/{{ $archive.directory }}
            - --keep={{ $archive.keep }}
            {{- if $archive.backupEvery }}
            - --backup-every={{ $archive.backupEvery }}
            {{- end }}
            - --interval={{ $archive.interval }}
            {{- if $archive.bucket }}
            - {{ print "--bucket=" $archive.bucket | replace "$" "$$" | quote }}
            {{- end }}
          env:
            {{- include "kvd.namespaceVariable" . | nindent 12 }}
            - {name: KVCLI_CLUSTER, value: {{ include "kvd.nodes" . | quote }}}
            - {name: KVCLI_AUTH, valueFrom: {secretKeyRef: {name: {{ include "kvd.secretOf" (list . "archive") }}, key: password}}}
            {{- if .Values.tls.secret }}
            - {name: KVCLI_CACERT, value: /etc/kvd-tls/ca.crt}
            {{- end }}
            # `kvd restore` in this pod makes the data of the first node. That node's volume may be in another zone than this one.
            {{- include "kvd.memberVariables" (list . (print (include "kvd.name" .) "-0")) | nindent 12 }}
            - {name: KVD_DATA, value: /tmp/node}
          resources: {{- toYaml $archive.resources | nindent 12 }}
          volumeMounts:
            - {name: archive, mountPath: /var/lib/kvd}
            - {name: tmp, mountPath: /tmp}
            {{- if $archive.bucket }}
            - {name: rclone, mountPath: /etc/kvd, readOnly: true}
            {{- end }}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/kvd-tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: archive, persistentVolumeClaim: {claimName: {{ $name }}}}
        - {name: tmp, emptyDir: {}}
        {{- if $archive.bucket }}
        - name: rclone
          secret:
            secretName: {{ required "archive.bucketSecret must name a secret with rclone.conf" $archive.bucketSecret | quote }}
            items: [{key: rclone.conf, path: rclone.conf}]
        {{- end }}
        {{- if .Values.tls.secret }}
        {{- include "kvd.caVolume" . | nindent 8 }}
        {{- end }}
{{- end }}
