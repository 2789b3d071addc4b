package io.hereabouts.cli;

import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the README, the getting started page and two guides in a fresh copy of the sources, which the first
 * command builds. {@link Walkthrough} describes how a page is read.
 *
 * <p>The pages use the default ports 1883, 8080, 9092 and 9400. All pages are tested in this one class, because
 * Failsafe runs different classes at the same time.
 */
@Tag("slow")
class DocumentationIT {

    /** Turns off the optimizing compiler, which would take half of the CPU time of these short runs. */
    private static final Map<String, String> QUICK_JVM = Map.of("HEREABOUTS_JAVA_OPTS", Launcher.JAVA_OPTIONS);

    @TempDir
    static Path checkout;

    @BeforeAll
    static void copySources() throws Exception {
        ShellCommand.run(
                "tar -c --exclude target --exclude node_modules --exclude .git --exclude ./data . | tar -x -C \"$COPY\"",
                Path.of("../.."),
                Map.of("COPY", checkout.toString()));
    }

    @AfterEach
    void deleteData() throws Exception {
        ShellCommand.run("rm -rf data", checkout, Map.of());
    }

    @Test
    void shouldRunTheReadmeAsItStands() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "README.md", Map.of())) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunGettingStarted() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/README.md", QUICK_JVM)) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldTrackAPhone() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/guides/devices.md", QUICK_JVM)) {
            reader.skipTo("# Tracking a phone");
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheHistoryGuide() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/guides/history.md", QUICK_JVM)) {
            reader.followToEnd();
        }
    }
}
