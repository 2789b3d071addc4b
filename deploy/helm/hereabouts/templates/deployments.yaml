{{- range $name := list "router" "resolver" "console" "source" }}
{{- $own := get $.Values $name }}
{{- $component := set (omit $) "component" $name }}
{{- if and (dig "enabled" true $own) (not (include "hereabouts.persistent" $component)) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 1 $own }}
  strategy:
    {{- if eq $name "source" }}
    {{- /* Two pods would take the session from each other. */}}
    type: Recreate
    {{- else }}
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    {{- end }}
  selector:
    matchLabels:
      {{- include "hereabouts.selectorLabels" $component | nindent 6 }}
  template:
    {{- include "hereabouts.pod" $component | nindent 4 }}
{{- end }}
{{- end }}
