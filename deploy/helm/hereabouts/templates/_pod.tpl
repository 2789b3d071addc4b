{{/*
The settings and the Secrets of a component, as YAML. A pod gets only the Secrets that its process reads. Each key of
"secrets" is the directory in /etc/hereabouts where the Secret is mounted.
*/}}
{{- define "hereabouts.configuration" -}}
{{- $values := .Values }}
{{- $settings := dict "kafka.bootstrap-servers" $values.kafka.bootstrapServers "topics.replication" "3" }}
{{- $secrets := dict }}

{{- if eq .component "source" }}
  {{- $_ := set $settings "http.port" "9400" }}
  {{- with $values.source.existingSecret }}
    {{- $_ := set $secrets "source" . }}
  {{- end }}
{{- else if $values.kafka.existingSecret }}
  {{- $_ := set $secrets "kafka" $values.kafka.existingSecret }}
  {{- $_ := set $settings "kafka.settings-file" "/etc/hereabouts/kafka/client.properties" }}
{{- end }}

{{- /* HEREABOUTS_MQTT_HOST is the default of the option --host, which the value args can override. */}}
{{- if has .component (list "source" "connector") }}
  {{- $_ := set $settings "mqtt.host" (print (include "hereabouts.fullname" .) "-mqtt") }}
{{- end }}

{{- with .entry }}
  {{- $_ := set $settings "http.port" "9400" }}
  {{- with .existingSecret }}
    {{- $_ := set $secrets $.component . }}
  {{- end }}
  {{- with .clusterSecret }}
    {{- $_ := set $secrets "cluster" . }}
  {{- end }}
{{- end }}

{{- if and $values.postgis.url (has .component (list "resolver" "tracker" "console")) }}
  {{- $_ := set $settings "world.kind" "postgis" }}
  {{- $_ := set $settings "world.postgis.url" $values.postgis.url }}
  {{- $_ := set $settings "world.postgis.user" $values.postgis.user }}
  {{- with $values.postgis.existingSecret }}
    {{- $_ := set $secrets "postgis" . }}
    {{- $file := print "/etc/hereabouts/postgis/" $values.postgis.passwordKey }}
    {{- $_ := set $settings "world.postgis.password-file" $file }}
  {{- end }}
{{- end }}

{{- if and $values.security.existingSecret (has .component (list "edge" "console")) }}
  {{- $_ := set $secrets "security" $values.security.existingSecret }}
  {{- $_ := set $settings "security.file" "/etc/hereabouts/security/security.yaml" }}
{{- else if and $values.security.allowUnauthenticated (has .component (list "edge" "console")) }}
  {{- $_ := set $settings "security.allow-unauthenticated" "true" }}
{{- end }}

{{- if and $values.webhooks.existingSecret (eq .component "tracker") }}
  {{- $_ := set $secrets "webhooks" $values.webhooks.existingSecret }}
  {{- $_ := set $settings "webhooks.secrets-directory" "/etc/hereabouts/webhooks" }}
{{- end }}

{{- if eq .component "edge" }}
  {{- $_ := set $settings "mqtt.host" "0.0.0.0" }}
  {{- $_ := set $settings "mqtt.listeners" (include "hereabouts.listeners" .) }}
  {{- with $values.mqtt.tls.certificateSecret }}
    {{- $_ := set $secrets "tls" . }}
    {{- $_ := set $settings "mqtt.tls.cert" "/etc/hereabouts/tls/tls.crt" }}
    {{- $_ := set $settings "mqtt.tls.key" "/etc/hereabouts/tls/tls.key" }}
  {{- end }}
  {{- with $values.mqtt.tls.existingSecret }}
    {{- $_ := set $secrets "tls" . }}
    {{- $_ := set $secrets "tls-password" ($values.mqtt.tls.passwordSecret | default .) }}
    {{- $_ := set $settings "mqtt.tls.keystore" "/etc/hereabouts/tls/keystore.p12" }}
    {{- $_ := set $settings "mqtt.tls.keystore-password-file" "/etc/hereabouts/tls-password/password" }}
  {{- end }}
{{- end }}

{{- if eq .component "console" }}
  {{- $_ := set $settings "console.host" "0.0.0.0" }}
  {{- $_ := set $settings "console.edge" (printf "mqtt://%s-mqtt:1883" (include "hereabouts.fullname" .)) }}
  {{- if $values.console.ingress.enabled }}
    {{- $_ := set $settings "console.url" (print "https://" $values.console.ingress.host) }}
  {{- end }}
{{- end }}

{{- $_ := set $settings "http.host" "0.0.0.0" }}
{{- $_ := set $settings "data" "/var/lib/hereabouts/data" }}
{{- range $name, $value := $values.settings }}
  {{- $_ := set $settings $name (include "hereabouts.text" $value) }}
{{- end }}

{{- /* SERVICE.NAMESPACE is not allowed, because it is a public domain name in a namespace such as dev or app. */}}
{{- if eq .component "console" }}
  {{- $service := print (include "hereabouts.fullname" .) "-console" }}
  {{- $qualified := printf "%s.%s.svc" $service .Release.Namespace }}
  {{- $hosts := list $service $qualified (print $qualified ".cluster.local") (get $settings "console.allowed-hosts") }}
  {{- $_ := set $settings "console.allowed-hosts" (compact $hosts | join ",") }}
{{- end }}
{{- toYaml (dict "settings" $settings "secrets" $secrets) }}
{{- end }}

{{/* The pod template of a component. */}}
{{- define "hereabouts.pod" -}}
{{- $own := .entry | default (get .Values .component) }}
{{- $isJob := eq .component "topics" }}
{{- $configuration := include "hereabouts.configuration" . | fromYaml -}}
metadata:
  {{- /* The chart's version is not among the labels, so that a new chart alone restarts no pod. */}}
  labels:
    {{- $labels := include "hereabouts.selectorLabels" . | fromYaml }}
    {{- merge $labels (.Values.podLabels | default dict) | toYaml | nindent 4 }}
  {{- /* A source reads its mapping only when it starts, so a new mapping must replace the pod. */}}
  {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
  {{- with $own.mapping }}
    {{- $_ := set $annotations "checksum/mapping" (toJson . | sha256sum) }}
  {{- end }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- /* The Service hereabouts-mqtt would define HEREABOUTS_MQTT_PORT=tcp://…, which is the setting mqtt.port. */}}
  enableServiceLinks: false
  automountServiceAccountToken: false
  {{- range $name := list "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
  {{- with get $.Values $name }}
  {{- dict $name . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  affinity:
    {{- $spread := include "hereabouts.spread" . | fromYaml }}
    {{- mergeOverwrite $spread (.Values.affinity | default dict) | toYaml | nindent 4 }}
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- if $isJob }}
  restartPolicy: Never
  {{- else }}
  {{- /* After its preStop hook, an edge takes up to 30 s to disconnect its clients, and then stores its sessions. */}}
  terminationGracePeriodSeconds: {{ eq .component "edge" | ternary 75 60 }}
  {{- end }}
  containers:
    - name: {{ .component }}
      image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        {{- if ne .component "connector" }}
        - {{ eq .component "feed" | ternary "source" .component }}
        {{- end }}
        {{- if $isJob }}
        - init
        {{- /* An unknown variable is ignored, but an unknown argument fails the Job before any pod is replaced. */}}
        {{- range $name, $value := .Values.settings }}
        - {{ printf "--set=%s=%s" $name (include "hereabouts.text" $value) | quote }}
        {{- end }}
        {{- else if eq .component "source" }}
        - {{ quote $own.url }}
        - {{ $own.id | default (print .Release.Namespace "." .Release.Name) | print "--id=" | quote }}
        {{- range $own.topics }}
        - {{ print "--topic=" . | quote }}
        {{- end }}
        {{- range $own.args }}
        - {{ quote . }}
        {{- end }}
        {{- else if eq .component "connector" }}
        {{- range $own.args }}
        - {{ quote . }}
        {{- end }}
        {{- if $own.clusterSecret }}
        - --cluster=/etc/hereabouts/cluster/client.properties
        {{- end }}
        {{- else if eq .component "feed" }}
        - {{ quote $own.url }}
        - {{ $own.id | default $own.name | print "--id=" | quote }}
        {{- with $own.every }}
        - {{ print "--every=" . | quote }}
        {{- end }}
        {{- with $own.headerFile }}
        - {{ print "--header-file=/etc/hereabouts/feed/" . | quote }}
        {{- end }}
        {{- end }}
        {{- if $own.mapping }}
        - --mapping=/etc/hereabouts/mapping/mapping.yaml
        {{- end }}
      {{- with and .entry $own.existingSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}}
      {{- end }}
      env:
        {{- range $name, $value := $configuration.settings }}
        - name: HEREABOUTS_{{ regexReplaceAll "[.-]" $name "_" | upper }}
          value: {{ quote $value }}
        {{- end }}
        {{- if eq .component "edge" }}
        - name: HEREABOUTS_EDGE_ID
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        {{- end }}
        {{- with $configuration.secrets.source }}
        {{- range $key := list "source-username" "source-password" "mqtt-username" "mqtt-password" }}
        - name: HEREABOUTS_{{ replace "-" "_" $key | upper }}
          valueFrom:
            secretKeyRef: {name: {{ quote $own.existingSecret }}, key: {{ $key }}, optional: true}
        {{- end }}
        {{- end }}
        - name: HEREABOUTS_JAVA_OPTS
          value: {{ quote $own.javaOptions }}
        {{- with $own.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if not $isJob }}
      {{- include "hereabouts.server" . | nindent 6 }}
      {{- end }}
      {{- with $own.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      {{- $passwords := and (has .component (list "edge" "console")) .Values.security.passwordsVolume }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        - name: data
          mountPath: /var/lib/hereabouts
        {{- if $passwords }}
        - name: passwords
          mountPath: /etc/hereabouts/passwords
          readOnly: true
        {{- end }}
        {{- if .Values.pluginsVolume }}
        - name: plugins
          mountPath: /opt/hereabouts/plugins
          readOnly: true
        {{- end }}
        {{- if $own.mapping }}
        - name: mapping
          mountPath: /etc/hereabouts/mapping
          readOnly: true
        {{- end }}
        {{- /* No mount has a subPath, because the kubelet would not update such a file. */}}
        {{- range $name, $_ := $configuration.secrets }}
        - name: {{ $name }}
          mountPath: /etc/hereabouts/{{ $name }}
          readOnly: true
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- if not (include "hereabouts.persistent" .) }}
    - name: data
      emptyDir: {}
    {{- end }}
    {{- if $own.mapping }}
    - name: mapping
      configMap:
        name: {{ include "hereabouts.fullname" . }}-{{ .suffix }}
    {{- end }}
    {{- with .Values.pluginsVolume }}
    - name: plugins
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- with $passwords }}
    - name: passwords
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- range $name, $secret := $configuration.secrets }}
    - name: {{ $name }}
      secret:
        secretName: {{ quote $secret }}
    {{- end }}
{{- end }}

{{/* The ports, probes and hooks of a component's container. */}}
{{- define "hereabouts.server" -}}
ports:
  - name: metrics
    containerPort: 9400
  {{- if eq .component "console" }}
  - name: http
    containerPort: 8080
  {{- else if eq .component "edge" }}
  {{- range include "hereabouts.listeners" . | splitList "," }}
  - name: {{ include "hereabouts.portName" . }}
    containerPort: {{ include "hereabouts.port" . }}
  {{- end }}
  {{- end }}
{{- /* A process is live as soon as its JVM has started, also while it waits for Kafka or restores its state. */}}
startupProbe:
  httpGet: {path: /health/live, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 60
livenessProbe:
  httpGet: {path: /health/live, port: metrics}
  periodSeconds: 10
  timeoutSeconds: 5
{{- /* The readiness check can wait 5 s for Kafka or PostGIS. */}}
readinessProbe:
  httpGet: {path: /health/ready, port: metrics}
  periodSeconds: 10
  timeoutSeconds: 6
{{- if eq .component "edge" }}
{{- /* The Services must stop sending connections to an edge before that edge disconnects its clients. */}}
lifecycle:
  preStop:
    exec:
      command: [sleep, "10"]
{{- end }}
{{- end }}

{{/* An affinity that prefers a different node, and then a different zone, for each pod of a component. */}}
{{- define "hereabouts.spread" -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
    - weight: {{ $weight }}
      podAffinityTerm:
        topologyKey: {{ $key }}
        labelSelector:
          matchLabels:
            {{- include "hereabouts.selectorLabels" $ | nindent 12 }}
    {{- end }}
{{- end }}
