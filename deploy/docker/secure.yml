# Adds TLS and a security file to docker-compose.yml, and publishes MQTT and the console on all addresses. It needs the
# files security/security.yaml, tls/server.crt and tls/server.key in the checkout. See "TLS and passwords" in
# docs/guides/installation.md.

x-secured: &secured
  # The whole directory is mounted, because a container does not see that a mounted file was replaced.
  volumes:
    - ./security:/etc/hereabouts:ro,z
  group_add:
    - "${SECURITY_GROUP:?set it to the number of a group that may read the directory security, see id -g}"

services:
  # This service does not read these files. But as its secrets, they make 'up' fail with the name of a missing file.
  topics:
    secrets: [security-file, certificate, key]

  edge:
    <<: *secured
    networks:
      default:
        aliases: [secured-edge]
    environment:
      HEREABOUTS_SECURITY_FILE: /etc/hereabouts/security.yaml

  console:
    <<: *secured
    networks:
      default:
        aliases: [secured-console]
    environment:
      HEREABOUTS_SECURITY_FILE: /etc/hereabouts/security.yaml
      HEREABOUTS_CONSOLE_URL: https://${PUBLIC_HOST:?set it to the host name in your certificate}:${CONSOLE_PORT:-443}

  # These variables are not those of the service 'cli', so that the source never gets an administrator's login.
  # The role of the source's user needs 'source-*' among its client-ids. A feed needs no login, because it writes to
  # Kafka.
  source:
    environment:
      HEREABOUTS_MQTT_USERNAME: ${SOURCE_MQTT_USERNAME:-}
      HEREABOUTS_MQTT_PASSWORD: ${SOURCE_MQTT_PASSWORD:-}

  # The role of the sink's user needs 'sink-*' among its client-ids.
  sink:
    environment:
      HEREABOUTS_MQTT_USERNAME: ${SINK_MQTT_USERNAME:-}
      HEREABOUTS_MQTT_PASSWORD: ${SINK_MQTT_PASSWORD:-}

  # Kafka and Prometheus have no login.
  kafka:
    ports: !reset []

  prometheus:
    ports: !reset []

  grafana:
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "false"
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?set it to a password for the user admin of Grafana}

  # The service haproxy-tls replaces this service, which publishes the plaintext ports.
  haproxy:
    deploy:
      replicas: 0

  haproxy-tls:
    image: hereabouts-haproxy-tls
    pull_policy: never
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "5"
    build:
      context: deploy/docker
      dockerfile: haproxy.Dockerfile
    # HAProxy reads the key as root, and then changes to the user 'haproxy'.
    user: root
    environment:
      CERTIFICATE: /etc/tls/server.crt
      # This container keeps running if you start the others without this file. It then finds no server by these names,
      # and so cannot publish servers that have no security file.
      ALIAS_PREFIX: secured-
    ports:
      - "${BIND_ADDRESS:-0.0.0.0}:${MQTT_PORT:-8883}:8883"
      - "${BIND_ADDRESS:-0.0.0.0}:${WEBSOCKET_PORT:-8443}:8443"
      - "${BIND_ADDRESS:-0.0.0.0}:${CONSOLE_PORT:-443}:4443"
    volumes:
      - ./tls:/etc/tls:ro,z
    networks:
      default:
        aliases: [haproxy]
    depends_on:
      topics:
        condition: service_completed_successfully
    restart: unless-stopped

secrets:
  security-file:
    file: ./security/security.yaml
  certificate:
    file: ./tls/server.crt
  key:
    file: ./tls/server.key
