{{- /*
An edge needs a stable pod name, because that name is its id. A tracker needs a stable volume. A console with a volume
must be the only writer of its history, and a Deployment would start a pod while an evicted pod still runs.
*/}}
{{- range $name := list "edge" "tracker" "console" }}
{{- $own := get $.Values $name }}
{{- $component := set (omit $) "component" $name }}
{{- $persistent := include "hereabouts.persistent" $component }}
{{- if and (dig "enabled" true $own) (or (ne $name "console") $persistent) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 1 $own }}
  serviceName: {{ include "hereabouts.fullname" $ }}-headless
  {{- /* A pod that is not ready must not delay the start of the others. Updates still replace one pod at a time. */}}
  podManagementPolicy: Parallel
  {{- /* An update waits this long after each pod, so that load balancers and clients can find the new pod. */}}
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "hereabouts.selectorLabels" $component | nindent 6 }}
  template:
    {{- include "hereabouts.pod" $component | nindent 4 }}
  {{- if $persistent }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $own.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $own.persistence.size }}
  {{- end }}
{{- end }}
{{- end }}
