package io.hereabouts.testkit.process;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A real HTTP server on the loopback address that records the requests of webhooks. Thread-safe. */
public final class WebhookReceiver implements AutoCloseable {

    /** A request that has arrived. */
    public record Post(String method, URI uri, Headers headers, String body) {
        public String header(String name) {
            return String.valueOf(headers.getFirst(name));
        }

        public String id() {
            return header("webhook-id");
        }
    }

    /** Answers a request, on a thread of its own. */
    @FunctionalInterface
    public interface Answer {
        void send(Post post, HttpExchange exchange) throws IOException;
    }

    private final Queue<Post> posts = new ConcurrentLinkedQueue<>();
    private final HttpServer server;
    private volatile Answer answer = status(204);

    /**
     * Starts a server that accepts every request with 204.
     *
     * @param port 0 for any free port
     */
    public WebhookReceiver(int port) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.setExecutor(task -> {
            var _ = Background.run(task);
        });
        server.createContext("/", this::receive);
        server.start();
    }

    /** Returns an answer that has this status and no body. */
    public static Answer status(int status) {
        return (post, exchange) -> exchange.sendResponseHeaders(status, -1);
    }

    private void receive(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            Post post =
                    new Post(exchange.getRequestMethod(), exchange.getRequestURI(), exchange.getRequestHeaders(), body);
            posts.add(post);
            answer.send(post, exchange);
        }
    }

    public void answerWith(Answer next) {
        answer = next;
    }

    /** Returns the URL of a path that begins with a slash. */
    public String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + path;
    }

    /** Returns all requests in the order of their arrival, whatever their answer was. */
    public List<Post> posts() {
        return List.copyOf(posts);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
