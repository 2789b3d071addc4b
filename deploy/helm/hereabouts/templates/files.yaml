apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "hereabouts.metadata" (set (omit .) "suffix" "files") | nindent 2 }}
{{- with .Values.files }}
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
