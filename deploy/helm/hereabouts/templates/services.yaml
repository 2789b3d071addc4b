{{- $edge := set (omit .) "component" "edge" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "hereabouts.metadata" (set (omit $edge) "suffix" "mqtt") | nindent 2 }}
spec:
  selector:
    {{- include "hereabouts.selectorLabels" $edge | nindent 4 }}
  {{- include "hereabouts.servicePorts" (include "hereabouts.internalListeners" . | splitList ",") | nindent 2 }}

{{- with .Values.mqtt.external }}
{{- if .enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "hereabouts.metadata" (set (omit $edge) "suffix" "mqtt-external") | nindent 2 }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .type }}
  externalTrafficPolicy: {{ .externalTrafficPolicy }}
  {{- with .loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "hereabouts.selectorLabels" $edge | nindent 4 }}
  {{- include "hereabouts.servicePorts" .listeners | nindent 2 }}
{{- end }}
{{- end }}

{{- if .Values.console.enabled }}
{{- $console := set (omit .) "component" "console" }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "hereabouts.metadata" $console | nindent 2 }}
spec:
  selector:
    {{- include "hereabouts.selectorLabels" $console | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- end }}
---
{{- /* The StatefulSets need a headless Service. It selects all pods, so that Prometheus can find them too. */}}
apiVersion: v1
kind: Service
metadata:
  {{- include "hereabouts.metadata" (set (omit .) "suffix" "headless") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "hereabouts.selectorLabels" . | nindent 4 }}
  ports:
    - name: metrics
      port: 9400
      targetPort: metrics
