package io.hereabouts.cli.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import io.hereabouts.cli.common.CredentialOptions;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A client of the console's HTTP API, together with the command-line options for the console's URL and the user. */
public final class ConsoleClient {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration GUESS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** A parser that keeps decimal numbers exactly as written, so that printed payloads do not change. */
    private static final ObjectMapper JSON = JsonMappers.PLAIN
            .rebuild()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    @Mixin
    private SettingsOptions options;

    @Mixin
    private CredentialOptions credentials;

    @Option(
            names = "--console",
            paramLabel = "URL",
            description = "URL of the console, such as http://localhost:8080; default: the setting console.url, or else"
                    + " console.host and console.port")
    private @Nullable String url;

    private @Nullable String urlOfSettings;
    private @Nullable HttpClient http;

    public StackSettings settings() throws InvalidSettingsException {
        return options.load();
    }

    /** Returns whether {@code --console} or {@code console.url} gives the address, which is otherwise a guess. */
    public boolean isNamed() throws InvalidSettingsException {
        return url != null || options.load().console().url().isPresent();
    }

    /** Returns false if the console's port is unknown, because the settings let the console choose any free port. */
    public boolean hasAddress() throws InputException, InvalidSettingsException {
        return isNamed() || console().getPort() != 0;
    }

    /**
     * Sends a POST request for a command that also works without a console, and returns the response whatever its
     * status. Any program may listen at an address that the user has not {@linkplain #isNamed named}. A request to such
     * an address therefore has a short timeout, and no credentials unless the user has typed them.
     *
     * @throws FailedException if the console does not answer
     */
    public HttpResponse<String> attempt(String path, String body, boolean isLoginTyped)
            throws InputException, InvalidSettingsException, FailedException, InterruptedException {
        boolean isNamed = isNamed();
        HttpRequest.Builder request = request("POST", path, body).timeout(isNamed ? TIMEOUT : GUESS_TIMEOUT);
        return exchange(isNamed || isLoginTyped ? withLogin(request) : request);
    }

    /**
     * Sends a request to the console, and returns the JSON body of the response, or a missing node if there is no body.
     *
     * @param path the path and query, which begin with a slash and are already percent-encoded
     * @throws InputException if the console rejects the request as invalid (status 400)
     * @throws FailedException if the console does not answer, or answers with another error
     */
    JsonNode send(String method, String path, String body)
            throws InputException, InvalidSettingsException, FailedException, InterruptedException {
        return answer(exchange(method, path, body, Map.of()));
    }

    /**
     * Sends a request with further headers, and returns the response whatever its status.
     *
     * @throws FailedException if the console does not answer
     */
    HttpResponse<String> exchange(String method, String path, String body, Map<String, String> headers)
            throws InputException, InvalidSettingsException, FailedException, InterruptedException {
        HttpRequest.Builder request = request(method, path, body).timeout(TIMEOUT);
        headers.forEach(request::header);
        return exchange(withLogin(request));
    }

    private HttpRequest.Builder request(String method, String path, String body)
            throws InputException, InvalidSettingsException {
        return HttpRequest.newBuilder(URI.create(console().toString().replaceFirst("/$", "") + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
    }

    private HttpRequest.Builder withLogin(HttpRequest.Builder request) {
        String authorization = credentials.authorization();
        return authorization == null ? request : request.header("Authorization", authorization);
    }

    private HttpResponse<String> exchange(HttpRequest.Builder request)
            throws InputException, InvalidSettingsException, FailedException, InterruptedException {
        URI console = console();
        if (http == null) {
            http = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(CONNECT_TIMEOUT)
                    .build();
        }
        try {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (ConnectException e) {
            throw new FailedException("cannot connect to the console at " + console + "; "
                    + AddressAdvice.start("the console", String.valueOf(console.getHost()))
                    + ", or give its address with --console");
        } catch (IOException e) {
            throw new FailedException("the console at " + console + " does not answer ("
                    + e.getClass().getSimpleName() + "); read its log, or give its address with --console");
        }
    }

    /** Returns the JSON body of a response, or throws its error as {@link #send} does. */
    JsonNode answer(HttpResponse<String> response) throws InputException, InvalidSettingsException, FailedException {
        int status = response.statusCode();
        JsonNode json = json(response);
        if (status / 100 == 2) {
            return json;
        }
        String error = json.path("error").asText("status " + status);
        if (status == 400) {
            throw new InputException(error);
        }
        HttpStatusException refusal = new HttpStatusException(status, error);
        throw new FailedException(EdgeOptions.advised(refusal), refusal);
    }

    /** Returns the JSON body of a response, whatever its status. */
    JsonNode json(HttpResponse<String> response) throws InputException, InvalidSettingsException, FailedException {
        try {
            return JSON.readTree(response.body());
        } catch (JsonProcessingException e) {
            throw new FailedException(console() + " answers with status " + response.statusCode()
                    + ", but the response is not from a Hereabouts console");
        }
    }

    /** Returns the percent-encoded query of a URL, beginning with a question mark. */
    static String query(Map<String, String> parameters) {
        return parameters.entrySet().stream()
                .map(each -> each.getKey() + "=" + escaped(each.getValue()))
                .collect(Collectors.joining("&", "?", ""));
    }

    static String escaped(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private URI console() throws InputException, InvalidSettingsException {
        String address = url == null ? urlOfSettings() : url;
        if (!address.matches("https?://([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+])(:\\d{1,5})?(/[\\w.~/-]*)?")) {
            throw new InputException(
                    "--console: expected http://HOST:PORT or https://HOST:PORT, and optionally a path");
        }
        return URI.create(address);
    }

    private String urlOfSettings() throws InvalidSettingsException {
        if (urlOfSettings == null) {
            StackSettings.Console settings = options.load().console();
            urlOfSettings = settings.url()
                    .orElseGet(() -> "http://" + ConsoleConfig.reachable(settings.host()) + ":" + settings.port());
        }
        return urlOfSettings;
    }
}
