# The guide to this chart is docs/guides/installation.md in the repository and in the release archive of Hereabouts.

image:
  # The image that you have built from deploy/docker/Dockerfile. A published chart names the published image here.
  repository: ""
  # The default is the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

kafka:
  # Required: host:port,host:port
  bootstrapServers: ""
  # A Secret whose key client.properties contains Kafka client settings, such as those for SASL and TLS.
  # All keys of the Secret are mounted in /etc/hereabouts/kafka.
  existingSecret: ""

postgis:
  # A JDBC URL. Without one, the world model is stored in Kafka and loaded into memory, and the history is in the
  # console's volume.
  url: ""
  user: hereabouts
  # A Secret with the user's password, and the key of that password.
  existingSecret: ""
  passwordKey: password

security:
  # A Secret whose key security.yaml is the security file of the edges and the console.
  # All keys of the Secret are mounted in /etc/hereabouts/security.
  existingSecret: ""
  # A volume for password files that exceed the 1 MiB of a Secret, mounted in /etc/hereabouts/passwords of the edges and
  # the console. An example is {persistentVolumeClaim: {claimName: passwords}}, with the access mode ReadWriteMany.
  passwordsVolume: {}
  # Set this to install without a security file. Everybody who can reach a pod may then do everything.
  allowUnauthenticated: false

webhooks:
  # A Secret with the files that webhooks name in secret-file and url-file.
  # All keys of the Secret are mounted in /etc/hereabouts/webhooks, in the trackers only.
  existingSecret: ""

mqtt:
  # The listeners for clients inside the cluster: tcp (1883), tls (8883), websocket (8000), secure-websocket (8443).
  listeners: [tcp]
  # A second Service, for clients outside the cluster.
  external:
    enabled: false
    listeners: [tls]
    type: LoadBalancer
    # If your load balancer can hash by source address, select that here, so that a device returns to the same edge.
    annotations: {}
    # "Local" preserves the addresses of clients. The edges limit failed logins by address.
    externalTrafficPolicy: Local
    loadBalancerSourceRanges: []
  tls:
    # A Secret of type kubernetes.io/tls with the edges' certificate and key, such as one of cert-manager.
    # All keys of the Secret are mounted in /etc/hereabouts/tls. If no listener uses TLS, the chart adds the listener
    # tls inside the cluster.
    certificateSecret: ""
    # In place of certificateSecret, a Secret whose key keystore.p12 contains the certificate and key.
    existingSecret: ""
    # A Secret whose key "password" is the password of the keystore. The default is existingSecret.
    passwordSecret: ""

# Settings for all processes, by their names in docs/reference/configuration.md. A change restarts the pods.
# In this chart, the default of topics.replication is 3.
settings: {}

# In each of the following sections, keep the memory limit well above the heap size (-Xmx). A JVM also needs memory for
# code, its AOT cache, threads and network buffers. "env" lists further environment variables, as in a container.

edge:
  replicas: 2
  javaOptions: -Xmx2g
  resources:
    requests: {cpu: 1, memory: 3Gi}
    limits: {memory: 3Gi}
  env: []

router:
  replicas: 2
  javaOptions: -Xmx512m
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  env: []

resolver:
  replicas: 2
  javaOptions: -Xmx1g
  resources:
    requests: {cpu: 250m, memory: 2Gi}
    limits: {memory: 2Gi}
  env: []

tracker:
  enabled: true
  replicas: 2
  javaOptions: -Xmx1g
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  env: []
  # A volume for the state store. Without one, each new pod restores its state from Kafka.
  persistence:
    enabled: true
    size: 10Gi
    storageClass: ""

# There is one console pod, because a console keeps its logins in memory.
console:
  enabled: true
  javaOptions: -Xmx1g
  resources:
    requests: {cpu: 250m, memory: 1536Mi}
    # While the console imports a GIS file, GDAL can take another 1 GiB.
    limits: {memory: 2560Mi}
  env: []
  # A volume for the history, which may take a quarter of it. "auto" creates the volume unless postgis.url is set. With
  # false and without PostGIS, the history lasts only as long as the pod. "helm uninstall" does not delete the volume.
  persistence:
    enabled: auto
    size: 20Gi
    storageClass: ""
  ingress:
    enabled: false
    host: ""
    className: ""
    annotations: {}
    # A Secret of type kubernetes.io/tls. Leave it empty if your ingress controller has a certificate for the host.
    tlsSecret: ""

# One pod that copies the messages of another MQTT broker; see docs/guides/brokers.md.
source:
  enabled: false
  # For example, mqtts://broker.example.org and ["vehicles/#"].
  url: ""
  topics: []
  # The name of the session, which no other system may use at that broker. The default is NAMESPACE.RELEASE.
  id: ""
  # Further options of "hereabouts source", such as --source-cafile=/etc/hereabouts/source/ca.pem.
  # Without --trust-properties, the source removes user properties such as entity and location.
  args: []
  # A Secret with the logins: source-username and source-password for that broker, and mqtt-username and mqtt-password
  # for the edges. Each key is optional. All keys of the Secret are mounted in /etc/hereabouts/source.
  existingSecret: ""
  javaOptions: -Xmx256m
  resources:
    requests: {cpu: 250m, memory: 640Mi}
    limits: {memory: 640Mi}
  env: []

# One pod for each HTTP feed; see docs/guides/feeds.md. Only url is required. "helm --wait" waits for the first answer
# of each feed.
feeds: {}
  # buses:
  #   # ${NAME} stands for an environment variable. Never write a key itself here, because the URL is an argument.
  #   url: https://example.org/vehicles.pb?key=${KEY}
  #   # A Secret whose keys become environment variables. They are also mounted in /etc/hereabouts/feed.
  #   existingSecret: buses
  #   # The key of that Secret that has header fields, one in each line, such as "Authorization: Bearer 123".
  #   headerFile: headers
  #   # The mapping, as an object or as text: --set-file feeds.buses.mapping=buses.yaml. The default is a ready rule.
  #   mapping: {}
  #   every: 30s
  #   # The name under which the source stores its items. The default is the name of the feed.
  #   id: buses
  #   javaOptions: -Xmx512m
  #   resources:
  #     requests: {cpu: 100m, memory: 1Gi}
  #     limits: {memory: 1Gi}
  #   env: []

# One pod for each sink and each source of a Kafka topic; see docs/guides/kafka.md. Only args is required.
connectors: {}
  # readings:
  #   # The command and its options. For a sink: [sink, --topic=traffic/#, --to=traffic].
  #   args: [source, --from=readings]
  #   # The mapping of a source, as for a feed.
  #   mapping: {entity: "detector/{/detector}", to: "traffic/{/detector}"}
  #   # A Secret with the key client.properties for another Kafka cluster. All its keys, such as a truststore, are
  #   # mounted in /etc/hereabouts/cluster. A sink then needs --id in args, and a source needs --id or group.id.
  #   clusterSecret: company-kafka
  #   # A Secret whose keys become environment variables: HEREABOUTS_MQTT_USERNAME and HEREABOUTS_MQTT_PASSWORD for the
  #   # login of a sink, or HEREABOUTS_REGISTRY.
  #   existingSecret: readings
  #   # javaOptions, resources and env are as for a feed.

# The Job that runs "hereabouts topics init" before each install and upgrade.
topics:
  javaOptions: -Xmx256m
  resources:
    requests: {cpu: 250m, memory: 640Mi}
    limits: {memory: 640Mi}
  env: []

# The remaining values apply to all pods.

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# This is added to the chart's anti-affinity, which spreads the pods of each component over nodes and zones.
affinity: {}
priorityClassName: ""
# An existing ServiceAccount. The pods do not use the Kubernetes API, so its token is not mounted.
serviceAccountName: ""
# A volume with further jars for all pods, such as the IAM login of Amazon MSK. It must exist before the install. An
# example is {persistentVolumeClaim: {claimName: plugins}}, with the access mode ReadOnlyMany.
pluginsVolume: {}
# 10001 is the user and the group of the image.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
