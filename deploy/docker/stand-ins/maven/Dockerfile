# A stand-in for maven:3.9-eclipse-temurin-17-noble (see deploy/docker/try): Debian's Maven with a copy of this
# machine's local Maven repository.
FROM debian:bookworm-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openjdk-17-jdk-headless maven \
    && rm -rf /var/lib/apt/lists/* /usr/share/doc /usr/share/man
COPY repository /root/.m2/repository
