package io.hereabouts.launcher;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Ports;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * HiveMQ CE as somebody would install it: a process and a home directory of its own, the extension's zip unpacked into
 * {@code extensions}. On its class path is nothing that the extension has to bring itself.
 */
final class StandaloneHivemq implements AutoCloseable {

    private static final Path ZIP = Path.of("..", "mqtt-bridge", "target", "hereabouts-hivemq-extension.zip")
            .toAbsolutePath();
    private static final List<String> BROUGHT_BY_THE_EXTENSION = List.of(
            "/classes",
            "hereabouts",
            "/org/apache/kafka/",
            "/org/apache/avro/",
            "/io/smallrye/",
            "/org/eclipse/microprofile/",
            "/io/micrometer/",
            "/org/locationtech/",
            "/com/github/luben/",
            "/org/xerial/",
            "/at/yawk/",
            "/com/nimbusds/",
            "/com/password4j/",
            "/jackson/dataformat/",
            "/org/yaml/",
            "/netty-codec-haproxy",
            "/org/lz4/");

    private final int port;
    private ChildProcess process;

    private StandaloneHivemq(int port, ChildProcess process) {

        this.port = port;
        this.process = process;
    }

    /** Installs HiveMQ with the extension and starts it in its home with these JVM options; returns at once. */
    static StandaloneHivemq install(Path home, Map<String, String> settings, String... options) throws IOException {
        int port = Ports.free();
        Files.createDirectories(home.resolve("conf"));
        Files.writeString(
                home.resolve("conf").resolve("config.xml"),
                """
                <?xml version="1.0"?>
                <hivemq>
                    <listeners><tcp-listener><port>%d</port><bind-address>127.0.0.1</bind-address></tcp-listener></listeners>
                    <persistence><mode>file</mode></persistence>
                    <mqtt>
                        <receive-maximum><server-receive-maximum>1000</server-receive-maximum></receive-maximum>
                        <queued-messages><max-queue-size>101000</max-queue-size></queued-messages>
                    </mqtt>
                    <anonymous-usage-statistics><enabled>false</enabled></anonymous-usage-statistics>
                </hivemq>
                """
                        .formatted(port));
        unzip(home.resolve("extensions"));
        Files.writeString(
                home.resolve("extensions").resolve("hereabouts").resolve("conf").resolve("hereabouts.properties"),
                "http.port=0\n"
                        + settings.entrySet().stream()
                                .map(setting -> setting.getKey() + "=" + setting.getValue())
                                .collect(Collectors.joining("\n")));
        return new StandaloneHivemq(port, run(home, List.of(options)));
    }

    /** Starts it again, as a supervisor would. */
    void restart() {
        process = process.restart();
    }

    int port() {
        return port;
    }

    /** The process that was started last. */
    ChildProcess process() {
        return process;
    }

    boolean listens() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() {
        process.close();
    }

    private static ChildProcess run(Path home, List<String> options) {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> BROUGHT_BY_THE_EXTENSION.stream().noneMatch(entry::contains))
                .collect(Collectors.joining(File.pathSeparator));
        return Jvm.of("hivemq", "com.hivemq.HiveMQServer")
                .small(256)
                .options(List.of("-Dhivemq.home=" + home))
                .options(options)
                .classPath(classPath)
                .workingDirectory(home)
                .start();
    }

    private static void unzip(Path extensions) throws IOException {
        try (InputStream file = Files.newInputStream(ZIP);
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = extensions.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.copy(zip, target);
                }
            }
        }
    }
}
