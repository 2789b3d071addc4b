# Two images from one build. The target 'hereabouts' is the command, which runs every server. The target 'cli' adds GDAL
# for 'world import'. BuildKit is not needed.

FROM maven:3.9-eclipse-temurin-17 AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -T 2 -Dquick package

FROM eclipse-temurin:17-jre AS hereabouts
RUN groupadd --system --gid 10001 hereabouts \
    && useradd --system --uid 10001 --gid 10001 --home-dir /var/lib/hereabouts --create-home hereabouts
# A new volume takes the owner of its mount point, and docker-compose.yml runs the edges as this user.
RUN install -d -o 10000 -g 0 /var/lib/hereabouts-edges
COPY --from=build /src/cli/target/quick/hereabouts /opt/hereabouts
COPY docker/health docker/with-edge-id /opt/hereabouts/
# the first run writes the archive for class data sharing
RUN /opt/hereabouts/bin/hereabouts --version
USER hereabouts
WORKDIR /var/lib/hereabouts
# Java prints in the encoding of the locale
ENV HEREABOUTS_HTTP_HOST=0.0.0.0 LANG=C.UTF-8
EXPOSE 1883 8000 8080 9400
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/hereabouts/health"]
ENTRYPOINT ["/opt/hereabouts/bin/hereabouts"]

# An image of its own: GDAL brings over a hundred packages, which the servers do not need.
FROM hereabouts AS cli
USER root
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends gdal-bin \
    && rm -rf /var/lib/apt/lists/*
USER hereabouts
