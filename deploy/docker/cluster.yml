# Replaces the single Kafka broker of docker-compose.yml with three brokers. They use replication factor 3,
# min.insync.replicas=2, SASL and TLS; see docs/guides/production.md.
#
#   KAFKA_PASSWORD=… docker compose -f docker-compose.yml -f deploy/docker/cluster.yml up -d

x-login: &login >-
  org.apache.kafka.common.security.plain.PlainLoginModule required
  username="hereabouts" password="${KAFKA_PASSWORD:?set it to a password of letters and digits}"
  user_hereabouts="${KAFKA_PASSWORD}";

x-broker-settings: &broker-settings
  CLUSTER_ID: hereabouts-4-cluster-A
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: INSIDE://0.0.0.0:9092,CONTROLLER://:9093,OUTSIDE://0.0.0.0:29092
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
  KAFKA_GROUP_MIN_SESSION_TIMEOUT_MS: 3000
  KAFKA_SOCKET_SEND_BUFFER_BYTES: "-1"
  KAFKA_SOCKET_RECEIVE_BUFFER_BYTES: "-1"

  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2

  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:SASL_SSL,OUTSIDE:SASL_SSL,CONTROLLER:SASL_SSL
  KAFKA_SSL_KEYSTORE_TYPE: PKCS12
  KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/kafka.p12
  KAFKA_SSL_KEYSTORE_PASSWORD: changeit    # This is no secret. The key is safe because only brokers mount its volume.
  KAFKA_SSL_TRUSTSTORE_TYPE: PEM
  KAFKA_SSL_TRUSTSTORE_LOCATION: /etc/kafka-client/kafka.pem
  KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
  KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
  KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
  KAFKA_LISTENER_NAME_INSIDE_PLAIN_SASL_JAAS_CONFIG: *login
  KAFKA_LISTENER_NAME_OUTSIDE_PLAIN_SASL_JAAS_CONFIG: *login
  KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG: *login

x-logging: &logging
  driver: json-file
  options:
    max-size: 10m
    max-file: "5"

x-broker: &broker
  image: apache/kafka:4.2.2
  logging: *logging
  stop_grace_period: 30s
  healthcheck:
    test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/9092"]
    interval: 5s
    timeout: 10s
    start_period: 180s
  depends_on:
    kafka-keys:
      condition: service_completed_successfully
  restart: unless-stopped

x-client: &client
  environment:
    HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS: kafka:9092,kafka-2:9092,kafka-3:9092
    HEREABOUTS_KAFKA_SETTINGS_FILE: /etc/kafka-client/client.properties
    HEREABOUTS_TOPICS_REPLICATION: 3
  volumes:
    - kafka-client:/etc/kafka-client:ro

services:
  # Creates a self-signed certificate for the brokers unless one exists, and writes the settings file for Kafka clients.
  kafka-keys:
    image: apache/kafka:4.2.2
    logging: *logging
    user: root
    environment:
      PASSWORD: ${KAFKA_PASSWORD}
    command:
      - bash
      - -ec
      - |
        key='-alias kafka -keystore /etc/kafka/secrets/kafka.p12 -storepass changeit'
        [ -e /etc/kafka/secrets/kafka.p12 ] || keytool -genkeypair $$key -keyalg EC -validity 3650 -dname CN=kafka \
            -ext san=dns:kafka,dns:kafka-2,dns:kafka-3,dns:localhost
        keytool -exportcert $$key -rfc -file /etc/kafka-client/kafka.pem
        cat >/etc/kafka-client/client.properties <<END
        security.protocol=SASL_SSL
        ssl.truststore.type=PEM
        ssl.truststore.location=/etc/kafka-client/kafka.pem
        sasl.mechanism=PLAIN
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
            username="hereabouts" password="$$PASSWORD";
        END
    volumes:
      - kafka-keys:/etc/kafka/secrets
      - kafka-client:/etc/kafka-client

  kafka:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 1
    volumes:
      - kafka-1-data:/var/lib/kafka/data
      - kafka-keys:/etc/kafka/secrets:ro
      - kafka-client:/etc/kafka-client:ro

  kafka-2:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka-2:9092,OUTSIDE://localhost:${KAFKA_2_PORT:-29093}
    ports:
      - "127.0.0.1:${KAFKA_2_PORT:-29093}:29092"
    volumes:
      - kafka-2-data:/var/lib/kafka/data
      - kafka-keys:/etc/kafka/secrets:ro
      - kafka-client:/etc/kafka-client:ro

  kafka-3:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka-3:9092,OUTSIDE://localhost:${KAFKA_3_PORT:-29094}
    ports:
      - "127.0.0.1:${KAFKA_3_PORT:-29094}:29092"
    volumes:
      - kafka-3-data:/var/lib/kafka/data
      - kafka-keys:/etc/kafka/secrets:ro
      - kafka-client:/etc/kafka-client:ro

  # The servers depend on every broker, so that Compose stops the brokers last.
  topics: &server
    <<: *client
    depends_on:
      kafka-2:
        condition: service_healthy
      kafka-3:
        condition: service_healthy

  resolver: *server
  router: *server
  tracker: *server
  edge: *server
  console: *server
  feed: *server
  sink: *server
  kafka-source: *server
  cli: *client

  tar:
    volumes:
      - kafka-1-data:/volumes/kafka-1
      - kafka-2-data:/volumes/kafka-2
      - kafka-3-data:/volumes/kafka-3

volumes:
  kafka-1-data:
  kafka-2-data:
  kafka-3-data:
  kafka-keys:
  kafka-client:
