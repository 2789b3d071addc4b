package io.hereabouts.testkit.postgis;

import org.testcontainers.DockerClientFactory;
import org.testcontainers.postgresql.PostgreSQLContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Starts PostGIS in a Docker container, configured like a {@link PrivateCluster}. Testcontainers removes the container
 * when the JVM exits.
 */
final class PostgisContainer {

    /** The Docker image, which is the same as in docker-compose.yml. */
    private static final String IMAGE = "postgis/postgis:16-3.4";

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
        PostgreSQLContainer container = new PostgreSQLContainer(
                        DockerImageName.parse(IMAGE).asCompatibleSubstituteFor("postgres"))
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
