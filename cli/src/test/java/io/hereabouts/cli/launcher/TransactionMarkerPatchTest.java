package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionMarkerPatchTest {

    @Test
    void shouldRunAsAJavaAgentWithoutOtherClassesOfHereabouts(@TempDir Path directory) throws Exception {
        Path agent = directory.resolve("agent.jar");
        packAsInDockerfile(agent);
        String libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry ->
                        entry.endsWith(".jar") && !new File(entry).getName().startsWith("hereabouts-"))
                .collect(Collectors.joining(File.pathSeparator));

        try (ChildProcess kafka = Jvm.of("kafka", "kafka.Kafka")
                .classPath(libraries)
                .options(List.of("-javaagent:" + agent))
                .arguments("--version")
                .start()) {
            assertThat(kafka.awaitExit(Duration.ofMinutes(1))).as(kafka::output).isZero();
        }
    }

    private static void packAsInDockerfile(Path agent) throws IOException {
        String name = TransactionMarkerPatch.class.getName();
        String file = name.replace('.', '/') + ".class";
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", name);
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(agent), manifest);
                InputStream bytes = TransactionMarkerPatch.class.getResourceAsStream("/" + file)) {
            jar.putNextEntry(new JarEntry(file));
            bytes.transferTo(jar);
        }
    }
}
