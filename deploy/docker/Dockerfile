# Builds the image of the hereabouts command, which runs the demo, 'up' and every kind of server. BuildKit is not
# required.

FROM --platform=${BUILDPLATFORM:-linux} maven:3.10-eclipse-temurin-25-noble AS poms
# Compose builds any image that is missing, and would give this build of the checkout the name of the published image.
ARG PUBLISHED_IMAGE=""
RUN [ -z "$PUBLISHED_IMAGE" ] || { echo "HEREABOUTS_IMAGE is set, so Compose does not build $PUBLISHED_IMAGE;" \
    "pull that image with 'docker pull', or unset the variable" >&2; exit 1; }
WORKDIR /src
COPY . .
RUN find . ! -type d ! -name pom.xml -delete && find . -type d -empty -delete

# The jars are the same for every platform, so Maven never runs in an emulator.
FROM --platform=${BUILDPLATFORM:-linux} maven:3.10-eclipse-temurin-25-noble AS build
# A build without sources downloads the dependencies. Docker reuses this layer until a POM changes.
COPY --from=poms /src /poms
RUN cd /poms && mkdir -p schemas/src/main/avro && mvn -B -T 2 -Dquick -Dassembly.skipAssembly -pl cli -am package
WORKDIR /src
COPY . .
RUN mvn -B -T 2 -Dquick -pl cli -am package \
    && java deploy/TrimRocksDb.java cli/target/quick/hereabouts/lib \
    && rm cli/target/quick/hereabouts/native/*-osx-* cli/target/quick/hereabouts/native/*-musl.so

FROM eclipse-temurin:25-jre-noble AS hereabouts
# The console and 'world import' read Shapefiles, GeoPackages and other GIS formats with GDAL. If you import none of
# these, GDAL=false leaves out over a hundred packages.
ARG GDAL=true
RUN [ "$GDAL" = false ] || { apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends gdal-bin \
    && rm -rf /var/lib/apt/lists/*; }
RUN groupadd --system --gid 10001 hereabouts \
    && useradd --system --uid 10001 --gid 10001 --home-dir /var/lib/hereabouts --create-home hereabouts
# docker-compose.yml runs the edges as user 10000. A new volume gets the owner of its mount point, which is set here.
RUN install -d -o 10000 -g 0 /var/lib/hereabouts-edges \
    && install -d -o 10001 -g 10001 -m 700 /var/lib/hereabouts-secrets
COPY --from=build /src/cli/target/quick/hereabouts /opt/hereabouts
COPY deploy/docker/as-owner deploy/docker/entrypoint deploy/docker/health deploy/docker/with-edge-id /opt/hereabouts/
# The scripts have the permissions of the checkout.
RUN cd /opt/hereabouts && chmod 755 as-owner entrypoint health with-edge-id
# With Java's AOT cache, containers start and warm up faster. Its training run adds about a minute to the build.
# If that run fails on your machine, build with AOT_CACHE=false.
ARG AOT_CACHE=true
RUN cd /opt/hereabouts && { [ "$AOT_CACHE" = false ] || bin/hereabouts --archive-classes; } && bin/hereabouts --version
# Kubernetes can verify that a user is not root only if the user is given as a number.
USER 10001:10001
WORKDIR /var/lib/hereabouts
# Java prints in the encoding of the locale, so LANG selects UTF-8.
ENV HEREABOUTS_HTTP_HOST=0.0.0.0 LANG=C.UTF-8
# This makes 'kubectl exec POD -- hereabouts …' work.
ENV PATH=/opt/hereabouts/bin:$PATH
EXPOSE 1883 8000 8080 9400
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/hereabouts/health"]
ENTRYPOINT ["/opt/hereabouts/entrypoint"]
