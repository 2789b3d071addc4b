# A stand-in for eclipse-temurin:17-jre-noble (see deploy/docker/try): Debian's Java runtime.
FROM debian:bookworm-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openjdk-17-jre-headless \
    && rm -rf /var/lib/apt/lists/* /usr/share/doc /usr/share/man
