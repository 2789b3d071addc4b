{{- range $name := list "edge" "router" "resolver" "tracker" }}
{{- $component := set (omit $) "component" $name }}
{{- if dig "enabled" true (get $.Values $name) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- /* No pod is ready while Kafka is unavailable, and that must not block the drain of a node. */}}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "hereabouts.selectorLabels" $component | nindent 6 }}
{{- end }}
{{- end }}
