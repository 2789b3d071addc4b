package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;

/** A GBFS feed of the station 7, which answers only if the query and the header field X-Key have the right key. */
public final class OneStationFeed implements AutoCloseable {

    public static final String KEY = "open-sesame";

    private static final String ANSWER = """
            {"last_updated": %d, "data": {"stations": [
              {"station_id": "7", "num_bikes_available": 4, "num_docks_available": 11, "is_renting": true}]}}
            """;

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    public OneStationFeed() throws IOException {
        server.createContext("/", OneStationFeed::answer);
        server.start();
    }

    /** Returns the URL with this text as its key. */
    public String url(String key) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/station_status.json?key=" + key;
    }

    private static void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            if (("key=" + KEY).equals(exchange.getRequestURI().getQuery())
                    && KEY.equals(exchange.getRequestHeaders().getFirst("X-Key"))) {
                byte[] body = ANSWER.formatted(Instant.now().getEpochSecond()).getBytes(UTF_8);
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
            } else {
                exchange.sendResponseHeaders(403, -1);
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
