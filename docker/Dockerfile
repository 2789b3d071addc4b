# Three images from one build: --target hereabouts is the command (router, resolver, console, topics, world, …),
# --target cli adds GDAL for 'world import', --target edge is HiveMQ CE with the extension. No BuildKit needed.

FROM maven:3.9-eclipse-temurin-17 AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -T 2 -Dquick -Pextension package \
    && mkdir /extension && cd /extension && jar xf /src/mqtt-bridge/target/quick/hereabouts-hivemq-extension.zip

FROM eclipse-temurin:17-jre AS hereabouts
RUN groupadd --system --gid 10001 hereabouts \
    && useradd --system --uid 10001 --gid 10001 --home-dir /var/lib/hereabouts --create-home hereabouts
COPY --from=build /src/cli/target/quick/hereabouts /opt/hereabouts
COPY docker/health /opt/hereabouts/
# the first run writes the archive for class data sharing
RUN /opt/hereabouts/bin/hereabouts --version
USER hereabouts
WORKDIR /var/lib/hereabouts
# Java prints in the encoding of the locale
ENV HEREABOUTS_HTTP_HOST=0.0.0.0 LANG=C.UTF-8
EXPOSE 8080 9400
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/hereabouts/health"]
ENTRYPOINT ["/opt/hereabouts/bin/hereabouts"]

FROM hivemq/hivemq-ce:2025.5 AS edge
COPY --from=build /extension/hereabouts /opt/hivemq/extensions/hereabouts
COPY docker/edge/config.xml docker/edge/logback.xml /opt/hivemq/conf/
COPY docker/health docker/edge/run /opt/hereabouts/
# The bridge authenticates clients, not HiveMQ's allow-all extension: without the bridge all are refused. HiveMQ's
# remote JMX is unauthenticated.
ENV HIVEMQ_ALLOW_ALL_CLIENTS=false \
    HIVEMQ_JMX_ENABLED=false \
    HEREABOUTS_MQTT_ALLOW_ANONYMOUS=true \
    HEREABOUTS_HTTP_HOST=0.0.0.0
USER 10000
EXPOSE 1883 8000 9400
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/hereabouts/health"]
CMD ["/opt/hereabouts/run", "/opt/hivemq/bin/run.sh"]

# An image of its own: GDAL brings over a hundred packages, which the servers do not need.
FROM hereabouts AS cli
USER root
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends gdal-bin \
    && rm -rf /var/lib/apt/lists/*
USER hereabouts
