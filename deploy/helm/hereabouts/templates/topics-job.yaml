{{- /*
The Job runs before the other objects are created or changed, because no pod becomes ready without the Kafka topics.
It must therefore not refer to any other object of this chart.
*/}}
{{- $component := set (omit .) "component" "topics" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "hereabouts.metadata" $component | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    {{- /* A failed Job remains until the next attempt, so that you can read its log. */}}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    {{- include "hereabouts.pod" $component | nindent 4 }}
