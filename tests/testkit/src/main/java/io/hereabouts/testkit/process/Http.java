package io.hereabouts.testkit.process;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A client for the HTTP endpoints of a local process, such as its health checks and its Prometheus metrics.
 * Thread-safe.
 */
public final class Http {

    private static final Pattern SAMPLE =
            Pattern.compile("([a-zA-Z_:][a-zA-Z0-9_:]*(?:\\{[^}]*})?) ([-+0-9.eE]+|NaN|[+-]Inf)");

    /**
     * The timeout of a request. A running process answers well within it, whereas a paused or hung process never
     * answers.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    private final int port;

    public Http(int port) {
        this.port = port;
    }

    /**
     * Sends a GET request, and returns the response whatever its status.
     *
     * @throws IOException if the connection fails, or there is no response within 10 s
     */
    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return CLIENT.send(request(path).build(), BodyHandlers.ofString());
    }

    /** Sends a PUT request, with the same outcomes as {@link #get}. */
    public HttpResponse<String> put(String path, String contentType, String body)
            throws IOException, InterruptedException {
        return CLIENT.send(
                request(path)
                        .header("Content-Type", contentType)
                        .PUT(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(TIMEOUT);
    }

    /** Returns the HTTP status of a GET request, or 0 if the process does not answer. */
    public int status(String path) throws InterruptedException {
        try {
            return get(path).statusCode();
        } catch (IOException e) {
            return 0;
        }
    }

    /**
     * Reads {@code /metrics}, and returns the value of every sample. Each key is the metric name with its labels,
     * exactly as the process wrote them.
     *
     * @throws IllegalStateException if a line is not a valid sample, or a sample occurs twice
     */
    public Map<String, Double> metrics() throws IOException, InterruptedException {
        Map<String, Double> samples = new HashMap<>();
        get("/metrics").body().lines().filter(line -> !line.startsWith("#")).forEach(line -> {
            Matcher sample = SAMPLE.matcher(line);
            if (!sample.matches()) {
                throw new IllegalStateException("Not a valid Prometheus sample: " + line);
            }
            if (samples.put(sample.group(1), Double.valueOf(sample.group(2))) != null) {
                throw new IllegalStateException(sample.group(1) + " occurs twice in the metrics");
            }
        });
        return samples;
    }
}
