# Values that turn on every feature of the chart. The tests replace the addresses of Kafka and PostGIS.
image: {repository: registry.example.org/hereabouts}
imagePullSecrets: [{name: registry}]
kafka: {bootstrapServers: "kafka:9093", existingSecret: kafka}
postgis: {url: "jdbc:postgresql://postgis/hereabouts", existingSecret: postgis, passwordKey: secret}
security: {existingSecret: security}
mqtt:
  listeners: [tcp, websocket]
  # The type is not LoadBalancer, because Helm 3 would wait for an address.
  external: {enabled: true, type: NodePort, listeners: [tls, secure-websocket], annotations: {example.org/a: b}}
  tls: {existingSecret: mqtt-tls, passwordSecret: mqtt-tls-password}
settings:
  topics.prefix: helm.
  topics.partitions: 2
  topics.replication: 1
  kafka.start-timeout: 5m
  # The chart must not render this number as 1.34217728e+08.
  edge.buffer-bytes: 134217728
edge:
  env: [{name: HEREABOUTS_LOG_CONNECTIONS, value: DEBUG}]
tracker:
  persistence: {storageClass: fast}
console:
  ingress: {enabled: true, host: console.example.org, className: nginx, tlsSecret: console-tls}
podLabels: {team: traffic}
podAnnotations: {example.org/a: b}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: dedicated, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [mqtt]}]}]
serviceAccountName: default
webhooks: {existingSecret: webhooks}
pluginsVolume: {persistentVolumeClaim: {claimName: jars}}
