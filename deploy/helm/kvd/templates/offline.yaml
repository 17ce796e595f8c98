{{- if .Values.offline.enabled }}
{{- $name := include "kvd.name" . }}
{{- $pod := printf "%s-%d" $name (int .Values.offline.pod) }}
{{- if ge (int .Values.offline.pod) (int .Values.replicas) }}{{ fail (printf "offline.pod: there is no pod %s" $pod) }}{{ end -}}
# The volume and the settings of the pod {{ $pod }}, without a node: for `kvd restore` and `kvd force-new-cluster`, while no pod of
# the StatefulSet runs. docs/backup.md tells how to use it.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-offline
spec:
  {{- include "kvd.pod" . | nindent 2 }}
  terminationGracePeriodSeconds: 1
  containers:
    - name: kvd
      {{- include "kvd.container" . | nindent 6 }}
      command: [sleep, infinity]
      env:
        {{- include "kvd.namespaceVariable" . | nindent 8 }}
        {{- include "kvd.memberVariables" (list . $pod) | nindent 8 }}
        - {name: KVD_DATA, value: /var/lib/kvd/node}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/kvd}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
    - {name: tmp, emptyDir: {}}
{{- end }}
