{{/*
Most templates take a "component" as their argument: the root context with the additional key "component", whose value
is edge, router, resolver, tracker, console, source, feed, connector or topics. In (set (omit $) "component" "edge"),
omit copies the context. A feed or a connector also has the key "entry", with its name and its values.
*/}}

{{/* The prefix of all object names. With a suffix, it must fit in the 52 characters of a StatefulSet's name. */}}
{{- define "hereabouts.fullname" -}}
{{- $name := contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) }}
{{- $name | trunc 44 | trimSuffix "-" }}
{{- end }}

{{/* The labels that select the pods of a component, or all pods of the release if there is no component. */}}
{{- define "hereabouts.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- with .entry }}
hereabouts/{{ $.component }}: {{ quote .name }}
{{- end }}
{{- end }}

{{- define "hereabouts.labels" -}}
{{ include "hereabouts.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The name, namespace and labels of a component's object. The key "suffix" replaces the component in the name. */}}
{{- define "hereabouts.metadata" -}}
name: {{ include "hereabouts.fullname" . }}-{{ .suffix | default .component }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "hereabouts.labels" . | nindent 2 }}
{{- end }}

{{/* "true" if the pods of a component have a persistent volume for their data, and otherwise empty. */}}
{{- define "hereabouts.persistent" -}}
{{- $enabled := dig "persistence" "enabled" false (get .Values .component | default dict) | toString }}
{{- if or (eq $enabled "true") (and (eq $enabled "auto") (not .Values.postgis.url)) }}true{{ end }}
{{- end }}

{{/* The listeners inside the cluster, separated by commas. An edge refuses a certificate that no listener uses. */}}
{{- define "hereabouts.internalListeners" -}}
{{- $mqtt := .Values.mqtt }}
{{- $all := concat $mqtt.listeners (ternary $mqtt.external.listeners list $mqtt.external.enabled) }}
{{- join "," $mqtt.listeners }}
{{- if and $mqtt.tls.certificateSecret (not (or (has "tls" $all) (has "secure-websocket" $all))) }},tls{{ end }}
{{- end }}

{{/* The listeners of the edges, separated by commas: those of both MQTT Services. */}}
{{- define "hereabouts.listeners" -}}
{{- $external := .Values.mqtt.external }}
{{- $internal := include "hereabouts.internalListeners" . | splitList "," }}
{{- concat $internal (ternary $external.listeners list $external.enabled) | uniq | join "," }}
{{- end }}

{{/* The port of the listener whose name is the argument. */}}
{{- define "hereabouts.port" -}}
{{- get (dict "tcp" 1883 "tls" 8883 "websocket" 8000 "secure-websocket" 8443) . }}
{{- end }}

{{/* The name of the port of the listener whose name is the argument. */}}
{{- define "hereabouts.portName" -}}
{{- get (dict "tcp" "mqtt" "tls" "mqtts" "websocket" "ws" "secure-websocket" "wss") . }}
{{- end }}

{{/* The ports of a Service for the list of listeners that is the argument. */}}
{{- define "hereabouts.servicePorts" -}}
ports:
  {{- range . }}
  - name: {{ include "hereabouts.portName" . }}
    port: {{ include "hereabouts.port" . }}
    targetPort: {{ include "hereabouts.portName" . }}
  {{- end }}
{{- end }}

{{/* The value of a setting as text. Helm reads numbers as floats, and would print 268435456 as 2.68435456e+08. */}}
{{- define "hereabouts.text" -}}
{{- kindIs "string" . | ternary . (toJson .) }}
{{- end }}
