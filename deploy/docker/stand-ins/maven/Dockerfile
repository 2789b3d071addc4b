# A stand-in for maven:3.10-eclipse-temurin-25-noble (see deploy/docker/try): copies of this machine's Maven and of its
# local repository. The stand-in for the base image contains a whole JDK.
FROM eclipse-temurin:25-jre-noble
COPY maven /usr/share/maven
COPY repository /root/.m2/repository
ENV PATH=/usr/share/maven/bin:$PATH
