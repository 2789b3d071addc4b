package io.hereabouts.cli.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.NullNode;
import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.bridge.diagnostics.ClientLookup;
import io.hereabouts.cli.common.Plural;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Fetches an edge's report on a client, over HTTP. */
final class EdgeClientQuery {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int FOUND = 200;
    private static final int NONE = 404;

    /**
     * What was said.
     *
     * @param report of the client; JSON's null if there is none
     * @param text the same for a reader, or why there is none
     */
    record Answer(JsonNode report, String text) {

        /** What the edge's devices file makes of the publication; empty if no rule matches. */
        Optional<RuleReport> deviceRule() {
            return Optional.ofNullable(report.get("deviceRule"))
                    .map(rule -> new ObjectMapper().convertValue(rule, RuleReport.class));
        }
    }

    private EdgeClientQuery() {}

    /**
     * Where it is asked.
     *
     * @throws IllegalArgumentException if that is no {@code host:port}
     */
    static URI at(String address) {
        URI uri = URI.create("http://" + address.strip());
        if (uri.getHost() == null || uri.getPort() < 0 || !uri.getPath().isEmpty()) {
            throw new IllegalArgumentException("--edge-http is '" + address + "', expected HOST:PORT");
        }
        return uri;
    }

    static Answer fetch(URI edge, String client, Map<String, String> probe) throws InterruptedException {
        URI url = edge.resolve(ClientLookup.PATH);
        try {
            HttpResponse<String> answer = get(URI.create(url + "?id=" + encode(client)
                    + probe.entrySet().stream()
                            .map(each -> "&" + each.getKey() + "=" + encode(each.getValue()))
                            .collect(Collectors.joining())));
            return switch (answer.statusCode()) {
                case FOUND -> summarize(url, new ObjectMapper().readTree(answer.body()));
                case NONE -> noReport(url + " knows no such client, or is no edge");
                default ->
                    noReport(url + " answers " + answer.statusCode() + ": "
                            + answer.body().strip());
            };
        } catch (JsonProcessingException e) {
            return noReport(url + " does not answer in JSON");
        } catch (IOException e) {
            return noReport(url + " does not answer (" + e.getClass().getSimpleName() + ")");
        }
    }

    static HttpResponse<String> get(URI url) throws IOException, InterruptedException {
        return HttpClient.newBuilder()
                .connectTimeout(TIMEOUT)
                .build()
                .send(HttpRequest.newBuilder(url).timeout(TIMEOUT).build(), BodyHandlers.ofString());
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private static Answer summarize(URI url, JsonNode report) {
        JsonNode deliveries = report.path("deliveries");
        JsonNode drop = report.path("lastDrop");
        return new Answer(
                report,
                url + ": " + (report.path("connected").asBoolean() ? "connected" : "not connected") + ", "
                        + Plural.of(report.path("subscriptions").size(), "active subscription", "active subscriptions")
                        + ", "
                        + Plural.of(deliveries.path("inFlight").asInt(), "delivery", "deliveries")
                        + " not acknowledged, "
                        + deliveries.path("waiting").asInt() + " waiting, last dropped: "
                        + (drop.isMissingNode()
                                ? "none"
                                : drop.path("reason").asText() + ", QoS "
                                        + drop.path("qos").asInt() + ", at "
                                        + drop.path("at").asText()));
    }

    private static Answer noReport(String why) {
        return new Answer(NullNode.getInstance(), why + "; --edge-http names where an edge has its metrics and health");
    }
}
