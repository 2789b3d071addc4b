package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.zip.GZIPOutputStream;

/** An HTTP server of one feed, which asks for a key, answers conditional requests, and fails on demand. */
public final class FeedServer implements AutoCloseable {

    public static final String KEY = "k3y-0f-the-f33d";

    /** The ways in which a poll can fail. Each answer quotes the key, or resembles an empty list. */
    enum Fault {
        TOO_MANY_REQUESTS(exchange -> {
            exchange.getResponseHeaders().add("Retry-After", "1");
            send(exchange, 429, "slow down, " + KEY);
        }),
        SERVER_ERROR(exchange -> send(exchange, 500, EMPTY)),
        HTML(exchange -> send(exchange, 200, "<!DOCTYPE html><title>" + KEY + "</title>")),
        NO_LIST(exchange -> send(exchange, 200, "{\"error\": \"" + KEY + " has expired\", \"data\": {}}")),
        NO_BODY(exchange -> exchange.sendResponseHeaders(200, -1)),
        TRUNCATED(exchange -> {
            exchange.sendResponseHeaders(200, 100_000);
            exchange.getResponseBody().write(EMPTY.getBytes(UTF_8));
            exchange.getResponseBody().flush();
        }),
        GZIP_BOMB(exchange -> {
            exchange.getResponseHeaders().add("Content-Encoding", "gzip");
            exchange.sendResponseHeaders(200, 0);
            sendEndlessly(new GZIPOutputStream(exchange.getResponseBody()));
        }),
        ENDLESS(exchange -> {
            exchange.sendResponseHeaders(200, 0);
            sendEndlessly(exchange.getResponseBody());
        });

        @SuppressWarnings("ImmutableEnumChecker") // The handlers have no state.
        private final HttpHandler handler;

        Fault(HttpHandler handler) {
            this.handler = handler;
        }
    }

    private static final String EMPTY = "{\"last_updated\": 1, \"data\": {\"stations\": [], \"bikes\": []}}";

    final AtomicInteger notModified = new AtomicInteger();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger requests = new AtomicInteger();
    private final HttpServer server;
    private volatile HttpHandler current = Fault.SERVER_ERROR.handler;

    /** The handler of the poll that is under way, so that all its pages belong to one answer. */
    private volatile HttpHandler ofPoll = current;

    private int version;

    public FeedServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/old", exchange -> {
            exchange.getResponseHeaders()
                    .add("Location", "/feed?" + exchange.getRequestURI().getQuery());
            exchange.sendResponseHeaders(301, -1);
            exchange.close();
        });
        server.createContext("/feed", exchange -> {
            try (exchange) {
                if (isFirstPage(exchange)) {
                    ofPoll = current;
                    requests.incrementAndGet();
                }
                if (exchange.getRequestURI().getQuery().endsWith("key=" + KEY)
                        && KEY.equals(exchange.getRequestHeaders().getFirst("X-Key"))) {
                    ofPoll.handle(exchange);
                } else {
                    send(exchange, 401, "no key");
                }
            }
        });
        server.setExecutor(threads);
        server.start();
    }

    /** Returns a URL that redirects to the feed, with the key as the variable {@code FEED_KEY}. */
    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/old?key=${FEED_KEY}";
    }

    public void serve(byte[] answer) {
        String tag = "\"" + ++version + "\"";
        current = exchange -> {
            exchange.getResponseHeaders().add("ETag", tag);
            if (tag.equals(exchange.getRequestHeaders().getFirst("If-None-Match"))) {
                notModified.incrementAndGet();
                exchange.sendResponseHeaders(304, -1);
            } else {
                exchange.sendResponseHeaders(200, answer.length);
                exchange.getResponseBody().write(answer);
            }
        };
    }

    /** Serves pages that link to each other in a header field. The links lack the key. */
    void servePages(byte[]... pages) {
        current = handlerOf(List.of(pages));
    }

    /** @param nextLink returns the link of a page, or an empty text; the pages are numbered from 0 */
    void servePages(IntFunction<String> nextLink, IntFunction<byte[]> body) {
        current = handlerOf(nextLink, body);
    }

    private static HttpHandler handlerOf(List<byte[]> pages) {
        return handlerOf(page -> page + 1 < pages.size() ? "?page=" + (page + 1) : "", pages::get);
    }

    private static HttpHandler handlerOf(IntFunction<String> nextLink, IntFunction<byte[]> body) {
        return exchange -> {
            String query = exchange.getRequestURI().getQuery();
            int page = query.startsWith("page=") ? Integer.parseInt(query.substring(5, query.indexOf('&'))) : 0;
            if (!nextLink.apply(page).isEmpty()) {
                exchange.getResponseHeaders().add("Link", "<" + nextLink.apply(page) + ">; rel=next");
            }
            // On a connection that is kept, the JDK's server delays each body by 40 ms.
            exchange.getResponseHeaders().add("Connection", "close");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body.apply(page));
        };
    }

    /** Gives the pages of each answer to one poll, and blocks until the last answer, which stays, is reached. */
    void serveInTurn(List<List<byte[]>> answers) {
        AtomicInteger polls = new AtomicInteger();
        current = exchange -> {
            int poll = Math.min(polls.addAndGet(isFirstPage(exchange) ? 1 : 0), answers.size());
            handlerOf(answers.get(poll - 1)).handle(exchange);
        };
        await().atMost(Duration.ofMinutes(2)).until(() -> polls.get() >= answers.size());
    }

    void fail(Fault fault) {
        current = fault.handler;
    }

    /** Waits until the source has applied the present answer. Polls do not overlap, so a later request shows that. */
    void awaitPoll() {
        int before = requests.get();
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofMinutes(2))
                .until(() -> requests.get() > before + 2);
    }

    private static boolean isFirstPage(HttpExchange exchange) {
        return !exchange.getRequestURI().getQuery().startsWith("page=");
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] bytes = text.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    /** Sends an empty list, and then spaces until the client closes the connection. */
    private static void sendEndlessly(OutputStream body) throws IOException {
        body.write(EMPTY.getBytes(UTF_8));
        byte[] spaces = " ".repeat(1 << 16).getBytes(UTF_8);
        while (!Thread.currentThread().isInterrupted()) {
            body.write(spaces);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
