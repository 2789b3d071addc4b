{{- range $kind, $entries := dict "feed" .Values.feeds "connector" .Values.connectors }}
{{- range $name, $values := $entries }}
{{- $own := merge (dict "name" $name) $values (dict "javaOptions" "-Xmx512m") }}
{{- if not $own.resources }}
  {{- $_ := set $own "resources" (fromYaml "{requests: {cpu: 100m, memory: 1Gi}, limits: {memory: 1Gi}}") }}
{{- end }}
{{- $component := set (set (set (omit $) "component" $kind) "entry" $own) "suffix" (print $kind "-" $name) }}
{{- with $own.mapping }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
data:
  mapping.yaml: {{ include "hereabouts.text" . | quote }}
{{- end }}
---
{{- /* Two pods must not share a feed or a session. A Deployment would start a pod while an evicted pod still runs. */}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ include "hereabouts.fullname" $ }}-headless
  {{- /* Otherwise an upgrade would not replace a pod that is not ready, for example because its URL is wrong. */}}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "hereabouts.selectorLabels" $component | nindent 6 }}
  template:
    {{- include "hereabouts.pod" $component | nindent 4 }}
{{- end }}
{{- end }}
