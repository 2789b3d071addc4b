# Builds two images. The target 'hereabouts' contains the hereabouts command, which runs every kind of server. The
# target 'cli' adds GDAL, which 'world import' needs for some file formats. BuildKit is not required.

FROM maven:3.9-eclipse-temurin-17 AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -T 2 -Dquick -pl cli -am package \
    && java deploy/TrimRocksDb.java cli/target/quick/hereabouts/lib

FROM eclipse-temurin:17-jre AS hereabouts
RUN groupadd --system --gid 10001 hereabouts \
    && useradd --system --uid 10001 --gid 10001 --home-dir /var/lib/hereabouts --create-home hereabouts
# docker-compose.yml runs the edges as user 10000. A new volume gets the owner of its mount point, which is set here.
RUN install -d -o 10000 -g 0 /var/lib/hereabouts-edges
COPY --from=build /src/cli/target/quick/hereabouts /opt/hereabouts
COPY deploy/docker/health deploy/docker/with-edge-id /opt/hereabouts/
# The first run creates the class data sharing archive, so that containers start faster.
RUN /opt/hereabouts/bin/hereabouts --version
# Kubernetes can verify that a user is not root only if the user is given as a number.
USER 10001:10001
WORKDIR /var/lib/hereabouts
# Java 17 prints in the encoding of the locale, so LANG selects UTF-8.
ENV HEREABOUTS_HTTP_HOST=0.0.0.0 LANG=C.UTF-8
# This makes 'kubectl exec POD -- hereabouts …' work.
ENV PATH=/opt/hereabouts/bin:$PATH
EXPOSE 1883 8000 8080 9400
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/hereabouts/health"]
ENTRYPOINT ["/opt/hereabouts/bin/hereabouts"]

# GDAL is in a separate image, because it installs over a hundred packages that the servers do not need.
FROM hereabouts AS cli
USER root
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends gdal-bin \
    && rm -rf /var/lib/apt/lists/*
USER 10001:10001
