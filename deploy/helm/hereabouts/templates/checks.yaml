{{- /* This file renders no object. It rejects values that the schema cannot reject with a helpful message. */}}

{{- if not .Values.image.repository }}
  {{- fail "image.repository is not set. Build deploy/docker/Dockerfile, push the image, and set its name." }}
{{- end }}

{{- if not .Values.kafka.bootstrapServers }}
  {{- fail "kafka.bootstrapServers is not set. Set it to the host:port of your Kafka brokers." }}
{{- end }}

{{- if not (or .Values.security.existingSecret .Values.security.allowUnauthenticated) }}
  {{- fail (cat "Without a security file, everybody who reaches MQTT or the console may read and change everything."
      "Set security.existingSecret, or accept that with security.allowUnauthenticated=true.") }}
{{- end }}

{{- /* A release before 5.0.0 cannot read the data of this one. "helm template" finds nothing. */}}
{{- $edges := lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "hereabouts.fullname" .) "-edge") }}
{{- $running := dig "metadata" "labels" "app.kubernetes.io/version" "" $edges }}
{{- if regexMatch `^[1-4]\.` $running }}
  {{- fail (cat "Hereabouts" $running "cannot run beside this release. Read docs/guides/upgrading.md, and stop it with:"
      "kubectl -n" .Release.Namespace "delete deployments,statefulsets --cascade=foreground"
      (print "-l app.kubernetes.io/name=hereabouts,app.kubernetes.io/instance=" .Release.Name)) }}
{{- end }}

{{- if and .Values.postgis.existingSecret (not .Values.postgis.url) }}
  {{- fail "postgis.existingSecret is set, but postgis.url is not. Set the JDBC URL of your database." }}
{{- end }}

{{- $tls := .Values.mqtt.tls }}
{{- if and $tls.certificateSecret $tls.existingSecret }}
  {{- fail "mqtt.tls.certificateSecret excludes mqtt.tls.existingSecret. Remove one of them." }}
{{- end }}
{{- range include "hereabouts.listeners" . | splitList "," }}
  {{- if and (has . (list "tls" "secure-websocket")) (not (or $tls.certificateSecret $tls.existingSecret)) }}
    {{- fail (printf "The listener %s needs a certificate. Set mqtt.tls.certificateSecret." .) }}
  {{- end }}
{{- end }}

{{- if .Values.console.enabled }}
  {{- $settings := .Values.settings | default dict }}
  {{- $needsProxyHeader := get $settings "mqtt.proxy-protocol" | toString | eq "true" }}
  {{- $reachesEdge := and (has "tcp" .Values.mqtt.listeners) (not $needsProxyHeader) }}
  {{- if not (or $reachesEdge (hasKey $settings "console.edge")) }}
    {{- fail (cat "The console cannot reach the edges, because mqtt.listeners lacks tcp or mqtt.proxy-protocol is on."
        "Add console.edge to settings, for example mqtts://mqtt.example.org:8883.") }}
  {{- end }}
  {{- if and .Values.console.ingress.enabled (not .Values.console.ingress.host) }}
    {{- fail "console.ingress.host is not set. Set it to the host name of the console." }}
  {{- end }}
{{- end }}

{{- if and .Values.source.enabled (not (and .Values.source.url .Values.source.topics)) }}
  {{- fail "source.enabled needs source.url and source.topics. Set the other broker and its topic filters." }}
{{- end }}

{{- $ids := dict }}
{{- range $name, $feed := .Values.feeds }}
  {{- $id := $feed.id | default $name }}
  {{- $object := printf "%s-feed-%s" (include "hereabouts.fullname" $) $name }}
  {{- if hasKey $ids $id }}
    {{- fail (printf "The feeds %s and %s have the same id. Give each feed its own id." (get $ids $id) $name) }}
  {{- else if gt (len $object) 52 }}
    {{- fail (printf "The name %s has over 52 characters. Shorten the name of the feed or of the release." $object) }}
  {{- else if regexMatch `\$\(|^https?://[^/?]*[^/?}]@` $feed.url }}
    {{- /* Kubernetes would replace $(NAME) in the argument. */}}
    {{- fail (printf "feeds.%s.url would show a key in the process list. Write the key as ${NAME}." $name) }}
  {{- else if and $feed.headerFile (not $feed.existingSecret) }}
    {{- fail (printf "feeds.%s.headerFile is a key of a Secret. Set feeds.%s.existingSecret." $name $name) }}
  {{- end }}
  {{- $_ := set $ids $id $name }}
{{- end }}

{{- range $name, $_ := .Values.connectors }}
  {{- $object := printf "%s-connector-%s" (include "hereabouts.fullname" $) $name }}
  {{- if gt (len $object) 52 }}
    {{- fail (printf "The name %s has over 52 characters. Shorten the name of the connector or the release." $object) }}
  {{- end }}
{{- end }}

{{- /* The Services, probes and volumes depend on these settings, or a value of the chart sets them. */}}
{{- $reserved := list "data" "edge.id" "edge.mode" "http.host" "http.port" "console.host" "console.port"
    "mqtt.host" "mqtt.listeners" "mqtt.port" "mqtt.tls.port" "mqtt.websocket.port" "mqtt.websocket.secure-port"
    "mqtt.tls.cert" "mqtt.tls.key" "mqtt.tls.keystore" "mqtt.tls.keystore-password-file"
    "kafka.bootstrap-servers" "kafka.settings-file"
    "security.file" "security.allow-unauthenticated" "world.kind" "world.postgis.url" "world.postgis.user"
    "world.postgis.password" "world.postgis.password-file" }}
{{- range $name, $_ := .Values.settings }}
  {{- if has $name $reserved }}
    {{- fail (printf "settings must not contain %s, because the chart manages that setting. See values.yaml." $name) }}
  {{- else if hasPrefix "hereabouts." $name }}
    {{- fail (printf "settings contains %s. Remove the prefix from that name." $name) }}
  {{- end }}
{{- end }}
