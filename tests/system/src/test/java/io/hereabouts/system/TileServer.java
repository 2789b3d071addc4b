package io.hereabouts.system;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.hereabouts.testkit.process.EdgeKeystore;
import java.awt.image.BufferedImage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.imageio.ImageIO;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** An HTTPS server of black map tiles, which a browser reaches instead of OpenStreetMap's server. */
final class TileServer implements AutoCloseable {

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpsServer server;

    TileServer(Path directory) throws Exception {
        EdgeKeystore files = EdgeKeystore.make(directory);
        char[] password = Files.readString(files.passwordFile()).toCharArray();
        KeyManagerFactory key = KeyManagerFactory.getInstance("PKIX");
        key.init(KeyStore.getInstance(files.keystore().toFile(), password), password);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(key.getKeyManagers(), null, null);
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.add(exchange.getRequestURI() + " from "
                        + exchange.getRequestHeaders().getFirst("Referer"));
                exchange.getResponseHeaders().add("Cache-Control", "no-store");
                exchange.sendResponseHeaders(200, 0);
                ImageIO.write(
                        new BufferedImage(256, 256, BufferedImage.TYPE_BYTE_BINARY), "png", exchange.getResponseBody());
            }
        });
        // Chromium keeps spare connections open, each of which blocks a thread.
        server.setExecutor(threads);
        server.start();
    }

    String[] chromiumArguments() {
        return new String[] {
            "--host-resolver-rules=MAP tile.openstreetmap.org 127.0.0.1:"
                    + server.getAddress().getPort(),
            "--ignore-certificate-errors",
            "--no-proxy-server"
        };
    }

    /** Returns the path and the Referer of each request so far, as in "/0/0/0.png from http://localhost/". */
    List<String> requests() {
        return List.copyOf(requests);
    }

    void clearRequests() {
        requests.clear();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
