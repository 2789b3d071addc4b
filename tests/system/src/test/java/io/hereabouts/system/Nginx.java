package io.hereabouts.system;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A real nginx with one server on 127.0.0.1. It runs as a single process, and keeps its files in a directory. */
final class Nginx implements AutoCloseable {

    private static final String CONFIG = """
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                uwsgi_temp_path uwsgi;
                scgi_temp_path scgi;
                server {
                    %s
                }
            }
            """;

    private final Process process;

    /**
     * Starts nginx, and waits until it listens.
     *
     * @param server the directives of the server, of which one must listen on the port
     */
    Nginx(Path directory, int port, String server) throws IOException {
        Path config = Files.writeString(directory.resolve("nginx.conf"), CONFIG.formatted(server));
        // Debian installs nginx in /usr/sbin, which is not on the path of ordinary users.
        String program = Files.isExecutable(Path.of("/usr/sbin/nginx")) ? "/usr/sbin/nginx" : "nginx";
        process = new ProcessBuilder(program, "-e", "stderr", "-p", directory.toString(), "-c", config.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        await().atMost(Duration.ofSeconds(60))
                .failFast("nginx has exited", () -> !process.isAlive())
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
