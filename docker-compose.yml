# Runs Hereabouts as separate containers on one machine; see docs/guides/installation.md. You need Compose 2.24 or
# newer.
#
# No service requires authentication, so all ports are bound to 127.0.0.1. To admit other machines, add
# deploy/docker/secure.yml. The variable UNAUTHENTICATED_MQTT_ADDRESS opens MQTT to them without any login.

x-settings: &settings
  HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS: kafka:9092
  HEREABOUTS_TOPICS_PARTITIONS: ${HEREABOUTS_PARTITIONS:-12}
  HEREABOUTS_TOPICS_RETENTION: ${HEREABOUTS_RETENTION:-}

x-world: &world
  <<: *settings
  HEREABOUTS_WORLD_KIND: postgis
  HEREABOUTS_WORLD_POSTGIS_URL: jdbc:postgresql://postgis:5432/hereabouts
  HEREABOUTS_WORLD_POSTGIS_USER: hereabouts
  HEREABOUTS_WORLD_POSTGIS_PASSWORD: ${POSTGIS_PASSWORD:-hereabouts}
  HEREABOUTS_JAVA_OPTS: ${HEREABOUTS_JAVA_OPTS:--Xmx1g}

# By default, Docker lets the log of a container grow until the disk is full.
x-logging: &logging
  driver: json-file
  options:
    max-size: 10m
    max-file: "5"

# Compose would otherwise ask Docker Hub for an image before it builds that image.
x-own-image: &own-image
  pull_policy: never
  logging: *logging

# Only the service 'topics' builds this image, because Docker may refuse concurrent builds of the same image name. The
# other services wait for 'topics'. If HEREABOUTS_IMAGE names a published image, you pull that image instead.
x-hereabouts: &hereabouts
  <<: *own-image
  image: ${HEREABOUTS_IMAGE:-hereabouts}

# Compose stops the services in the reverse order of their dependencies, so they can still commit to Kafka.
x-kafka-ready: &kafka-ready
  kafka:
    condition: service_healthy
  topics:
    condition: service_completed_successfully

x-postgis-ready: &postgis-ready
  <<: *kafka-ready
  postgis:
    condition: service_healthy
  postgis-upgrade:
    condition: service_completed_successfully

# This name lets a webhook or a source reach a server on the host.
x-docker-host: &docker-host ["host.docker.internal:host-gateway"]

x-psql: &psql
  <<: *own-image
  image: hereabouts-postgis
  user: postgres
  entrypoint: ["psql", "-h", "postgis", "-U", "hereabouts", "-v", "ON_ERROR_STOP=1"]
  environment:
    PGPASSWORD: ${POSTGIS_PASSWORD:-hereabouts}
  depends_on:
    postgis:
      condition: service_healthy

services:
  kafka:
    image: apache/kafka:4.2.2
    logging: *logging
    stop_grace_period: 30s
    environment:
      # Never change this id, because Kafka refuses an existing volume that has another one.
      CLUSTER_ID: hereabouts-4-one-nodeA
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: INSIDE://0.0.0.0:9092,CONTROLLER://localhost:9093,OUTSIDE://0.0.0.0:29092
      # Clients on the host use the listener OUTSIDE, so it advertises the port that is published on the host.
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:9092,OUTSIDE://localhost:${KAFKA_PORT:-29092}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      # Another router, resolver or tracker takes over from a killed one after this time. Kafka's default is 6 s.
      KAFKA_GROUP_MIN_SESSION_TIMEOUT_MS: 3000
      # With -1, the operating system chooses the size of the socket buffers.
      KAFKA_SOCKET_SEND_BUFFER_BYTES: "-1"
      KAFKA_SOCKET_RECEIVE_BUFFER_BYTES: "-1"
    ports:
      - "127.0.0.1:${KAFKA_PORT:-29092}:29092"
    volumes:
      - kafka-data:/var/lib/kafka/data
    healthcheck:
      # A broker opens its port only when it is ready. Checking with Kafka's own tools would start a JVM each time.
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/9092"]
      interval: 5s
      timeout: 10s
      start_period: 180s
    restart: unless-stopped

  postgis:
    <<: *own-image
    image: hereabouts-postgis
    build:
      context: deploy/docker
      dockerfile: postgis.Dockerfile
    # Parallel queries and index builds need more shared memory than Docker's default of 64 MB.
    shm_size: 512m
    environment:
      POSTGRES_DB: hereabouts
      POSTGRES_USER: hereabouts
      POSTGRES_PASSWORD: ${POSTGIS_PASSWORD:-hereabouts}
    volumes:
      - postgis-data:/var/lib/postgresql/data
    healthcheck:
      # The check uses TCP, because the server already accepts connections on its Unix socket while the image is still
      # initializing the database.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "hereabouts"]
      interval: 5s
      timeout: 5s
      retries: 20
    restart: unless-stopped

  postgis-upgrade:
    <<: *psql
    command: ["-f", "/opt/hereabouts/postgis-upgrade.sql"]

  topics:
    <<: *hereabouts
    build:
      context: .
      dockerfile: deploy/docker/Dockerfile
      args:
        PUBLISHED_IMAGE: ${HEREABOUTS_IMAGE:-}
        AOT_CACHE: ${AOT_CACHE:-true}
        GDAL: ${GDAL:-true}
    command: topics init
    environment: *settings
    healthcheck:
      disable: true
    depends_on:
      kafka:
        condition: service_healthy

  resolver:
    <<: *hereabouts
    command: resolver
    environment: *world
    stop_grace_period: 30s
    depends_on: *postgis-ready
    restart: unless-stopped

  router:
    <<: *hereabouts
    command: router
    deploy:
      replicas: ${ROUTERS:-1}
    environment:
      <<: *settings
      HEREABOUTS_JAVA_OPTS: ${HEREABOUTS_JAVA_OPTS:--Xmx1g}
    stop_grace_period: 60s
    depends_on:
      <<: *kafka-ready
    restart: unless-stopped

  # A new container restores its state from Kafka.
  tracker:
    <<: *hereabouts
    command: tracker
    deploy:
      replicas: ${TRACKERS:-1}
    environment:
      <<: *world
      HEREABOUTS_WEBHOOKS_SECRETS_DIRECTORY: /var/lib/hereabouts-secrets
    volumes:
      - webhook-secrets:/var/lib/hereabouts-secrets:ro
    extra_hosts: *docker-host
    stop_grace_period: 60s
    depends_on: *postgis-ready
    restart: unless-stopped

  # You can run up to 16 edges (the limit in deploy/docker/haproxy.cfg).
  edge:
    <<: *hereabouts
    entrypoint: ["/opt/hereabouts/with-edge-id", "/opt/hereabouts/bin/hereabouts"]
    command: edge
    deploy:
      replicas: ${EDGES:-1}
    environment:
      <<: *settings
      HEREABOUTS_MQTT_HOST: 0.0.0.0
      # The service haproxy publishes this service on 127.0.0.1.
      HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED: "true"
      HEREABOUTS_MQTT_LISTENERS: tcp,websocket
      HEREABOUTS_MQTT_PROXY_PROTOCOL: "true"
      HEREABOUTS_JAVA_OPTS: ${HEREABOUTS_JAVA_OPTS:--Xmx2g}
    # An edge takes up to 30 s to disconnect its clients, and then stores its sessions.
    stop_grace_period: 60s
    # Only this user can read the edge ids in an existing volume.
    user: "10000:0"
    working_dir: /var/lib/hereabouts-edges
    volumes:
      # The volume holds only the edge ids; see deploy/docker/with-edge-id.
      - edge-data:/var/lib/hereabouts-edges
    depends_on:
      <<: *kafka-ready
    restart: unless-stopped

  # Clients reach the edges and the console only through this load balancer, which finds them by DNS.
  haproxy:
    <<: *own-image
    image: hereabouts-haproxy
    build:
      context: deploy/docker
      dockerfile: haproxy.Dockerfile
    ports:
      - "${UNAUTHENTICATED_MQTT_ADDRESS:-127.0.0.1}:${MQTT_PORT:-1883}:1883"
      - "${UNAUTHENTICATED_MQTT_ADDRESS:-127.0.0.1}:${WEBSOCKET_PORT:-8000}:8000"
      # The console can change the world model and end sessions, so no variable opens its port.
      - "127.0.0.1:${CONSOLE_PORT:-8080}:8080"
    restart: unless-stopped

  # The console finds the edges by their leases in Kafka.
  console:
    <<: *hereabouts
    command: console
    environment:
      <<: *world
      HEREABOUTS_CONSOLE_HOST: 0.0.0.0
      # The service haproxy publishes this service on 127.0.0.1.
      HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED: "true"
      HEREABOUTS_CONSOLE_URL: http://localhost:${CONSOLE_PORT:-8080}
      HEREABOUTS_CONSOLE_ALLOWED_HOSTS: console
      HEREABOUTS_CONSOLE_ALLOWED_ORIGINS: ${CONSOLE_ALLOWED_ORIGINS:-}
      HEREABOUTS_CONSOLE_EDGE: mqtt://haproxy:1883
      HEREABOUTS_CONSOLE_FORWARDED_FOR: "true"
      HEREABOUTS_WEBHOOKS_SECRETS_DIRECTORY: /var/lib/hereabouts-secrets
    volumes:
      - webhook-secrets:/var/lib/hereabouts-secrets
    depends_on: *postgis-ready
    restart: unless-stopped

  # Copies the messages of another broker. It starts only with --profile source; see docs/guides/brokers.md.
  source:
    <<: *hereabouts
    profiles: ["source"]
    command:
      - source
      - ${SOURCE_URL:-}
      - --topic=${SOURCE_TOPIC:-#}
      - --id=${SOURCE_ID:-}
      - --host=haproxy
      - --will-topic=${SOURCE_WILL_TOPIC:-}
      - --trust-properties=${SOURCE_TRUST_PROPERTIES:-false}
    environment:
      HEREABOUTS_SOURCE_USERNAME: ${HEREABOUTS_SOURCE_USERNAME:-}
      HEREABOUTS_SOURCE_PASSWORD: ${HEREABOUTS_SOURCE_PASSWORD:-}
      HEREABOUTS_HTTP_PORT: 9400
      HEREABOUTS_JAVA_OPTS: -Xmx256m
    extra_hosts: *docker-host
    stop_grace_period: 20s
    depends_on:
      edge:
        condition: service_healthy
    restart: unless-stopped

  # Polls an HTTP feed. It starts only with --profile feed; see docs/guides/feeds.md. Never run two containers with the
  # same id. The process reads the URL from its environment, because the URL may contain a key.
  feed: &feed
    <<: *hereabouts
    profiles: ["feed"]
    command: source $${FEED_URL} --id=${FEED_ID:-feed} ${FEED_OPTIONS:-}
    environment: &feed-settings
      <<: *settings
      FEED_URL: ${FEED_URL:-}
      FEED_KEY: ${FEED_KEY:-}
      HEREABOUTS_HTTP_PORT: 9400
      HEREABOUTS_JAVA_OPTS: -Xmx512m
    # The directory has the mappings and the header files. The user 10001 must be able to read them.
    working_dir: /feeds
    volumes:
      - ./feeds:/feeds:ro,z
    networks:
      default:
        # Prometheus finds all feeds, sinks and Kafka sources by this name.
        aliases: [feeds]
    extra_hosts: *docker-host
    stop_grace_period: 20s
    depends_on:
      <<: *kafka-ready
    restart: unless-stopped

  # Add a service like this one for each further feed. If you use deploy/docker/cluster.yml, add it there too.
  # buses:
  #   <<: *feed
  #   command: source $${FEED_URL} --id=buses --every=15s
  #   environment:
  #     <<: *feed-settings
  #     FEED_URL: ${BUSES_URL:-}
  #     FEED_KEY: ${BUSES_KEY:-}

  # Writes a subscription to your Kafka topic. It starts only with --profile sink; see docs/guides/kafka.md.
  sink:
    <<: *feed
    profiles: ["sink"]
    command: sink ${SINK_OPTIONS:-}
    environment: &connector-settings
      <<: *settings
      HEREABOUTS_MQTT_HOST: haproxy
      HEREABOUTS_REGISTRY: ${HEREABOUTS_REGISTRY:-}
      HEREABOUTS_HTTP_PORT: 9400
      HEREABOUTS_JAVA_OPTS: -Xmx512m
    # The directory has the client properties, certificates and mappings. The user 10001 must be able to read them.
    working_dir: /connect
    volumes: &connector-files
      - ./connect:/connect:ro,z

  # Publishes the records of your Kafka topic. It starts only with --profile kafka-source.
  kafka-source:
    <<: *feed
    profiles: ["kafka-source"]
    command: source ${KAFKA_SOURCE_OPTIONS:-}
    environment: *connector-settings
    working_dir: /connect
    volumes: *connector-files

  # Prometheus and Grafana start only with --profile monitoring; see docs/guides/operations.md.
  prometheus:
    <<: *own-image
    image: hereabouts-prometheus
    build:
      context: deploy/docker
      dockerfile: prometheus.Dockerfile
    profiles: ["monitoring"]
    ports:
      - "127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"
    volumes:
      - prometheus-data:/prometheus
    restart: unless-stopped

  # Creates the read-only database user of Grafana. Unlike an init script, this also works on an existing volume.
  history-reader:
    <<: *psql
    profiles: ["monitoring"]
    command:
      - --file=/opt/hereabouts/history-reader.sql
      - --set=owner=hereabouts
      - --set=password=${HISTORY_READER_PASSWORD:-history}

  grafana:
    <<: *own-image
    image: hereabouts-grafana
    build:
      context: deploy/docker
      dockerfile: grafana.Dockerfile
    profiles: ["monitoring"]
    environment:
      # Anybody can view the dashboards without a password, and nobody can log in to change them.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      # Grafana answers only as localhost. Otherwise any website could read the history through DNS rebinding.
      GF_SERVER_ENFORCE_DOMAIN: "true"
      GF_SERVER_ROOT_URL: http://localhost:${GRAFANA_PORT:-3000}/
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/provisioning/dashboards/hereabouts.json
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      HISTORY_READER_PASSWORD: ${HISTORY_READER_PASSWORD:-history}
    ports:
      - "127.0.0.1:${GRAFANA_PORT:-3000}:3000"
    depends_on:
      prometheus:
        condition: service_started
      history-reader:
        condition: service_completed_successfully
    restart: unless-stopped

  # Runs a hereabouts command: docker compose run --rm cli COMMAND
  # The directory named by the variable FILES (by default this directory) is the command's working directory.
  cli:
    <<: *hereabouts
    profiles: ["cli"]
    user: root
    entrypoint: ["/opt/hereabouts/as-owner", "/opt/hereabouts/bin/hereabouts"]
    environment:
      <<: *world
      HEREABOUTS_MQTT_HOST: haproxy
      HEREABOUTS_CONSOLE_URL: http://console:8080
      # A variable without a value comes from your shell.
      HEREABOUTS_MQTT_USERNAME:
      HEREABOUTS_MQTT_PASSWORD:
    working_dir: /files
    volumes:
      - "${FILES:-.}:/files"
    # The option 'z' would satisfy SELinux too, but would relabel all your files.
    security_opt: ["label=disable"]
    healthcheck:
      disable: true

  # Runs tar on all volumes but that of Prometheus; see "Backup" in docs/guides/operations.md.
  tar:
    <<: *hereabouts
    profiles: ["backup"]
    user: root
    entrypoint: ["tar", "--numeric-owner", "--sparse", "--directory=/volumes"]
    volumes:
      - kafka-data:/volumes/kafka
      - postgis-data:/volumes/postgis
      - edge-data:/volumes/edges
      - webhook-secrets:/volumes/secrets
    # Docker would otherwise copy the whole archive to its log.
    logging:
      driver: none
    healthcheck:
      disable: true

volumes:
  kafka-data:
  postgis-data:
  edge-data:
  webhook-secrets:
  prometheus-data:
