package io.hereabouts.cli;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows two tutorials with Docker Compose in place of {@code up}. {@code deploy/docker/try} runs this test. */
@Tag("docker")
class DockerTutorialsIT {

    private DockerCheckout checkout;

    @BeforeEach
    void up(@TempDir Path directory) throws Exception {
        checkout = new DockerCheckout(directory);
        checkout.run("docker compose up -d");
        checkout.awaitHealthy();
    }

    @AfterEach
    void down() throws Exception {
        checkout.down();
    }

    @Test
    void shouldRunTheCityTutorial() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout.directory, Tutorials.CITY, checkout.environment);
                Tutorials tutorials = tutorials()) {
            reader.skipTo(Tutorials.STEP_2);
            tutorials.city(reader);
        }
    }

    @Test
    void shouldRunTheFleetTutorial() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout.directory, Tutorials.FLEET, checkout.environment);
                Tutorials tutorials = tutorials()) {
            reader.skipTo(Tutorials.STEP_2);
            tutorials.fleet(reader);
        }
    }

    private Tutorials tutorials() {
        return new Tutorials(checkout.directory, "http://localhost:" + checkout.consolePort + "/");
    }
}
