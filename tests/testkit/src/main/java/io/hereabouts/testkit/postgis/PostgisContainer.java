package io.hereabouts.testkit.postgis;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.images.builder.ImageFromDockerfile;
import org.testcontainers.postgresql.PostgreSQLContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Starts PostGIS in a Docker container, configured like a {@link PrivateCluster}. Testcontainers removes the container
 * when the JVM exits.
 */
final class PostgisContainer {

    /** The image of docker-compose.yml, relative to the root of the checkout. */
    private static final String DOCKERFILE = "deploy/docker/postgis.Dockerfile";

    /**
     * The size of the container's shared memory. PostgreSQL's parallel queries need more than Docker's default of 64
     * MB.
     */
    private static final long SHARED_MEMORY_BYTES = 512L << 20;

    private PostgisContainer() {}

    static PostgisLogin start() throws PostgisMissingException {
        if (!DockerClientFactory.instance().isDockerAvailable()) {
            throw new PostgisMissingException("no Docker engine answers");
        }
        Path dockerfile = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                .map(directory -> directory.resolve(DOCKERFILE))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new PostgisMissingException("no parent directory contains " + DOCKERFILE));
        String image = new ImageFromDockerfile("hereabouts-test-postgis", /* deleteOnExit= */ false)
                .withDockerfile(dockerfile)
                .get();
        PostgreSQLContainer container = new PostgreSQLContainer(
                        DockerImageName.parse(image).asCompatibleSubstituteFor("postgres"))
                .withEnv("POSTGRES_INITDB_ARGS", "--locale=C.UTF-8")
                .withSharedMemorySize(SHARED_MEMORY_BYTES)
                .withCommand("postgres", "-c", "max_connections=300", "-c", "fsync=off");
        container.start();
        return new PostgisLogin(
                container.getHost(),
                container.getMappedPort(PostgreSQLContainer.POSTGRESQL_PORT),
                container.getUsername(),
                container.getPassword());
    }
}
