package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Answers the questions of an {@link Agreement} through the HTTP API of a real console.
 *
 * @param api supplies the client, which may be created after this object
 * @param maxAge the seconds for which a level counts
 */
record ConsoleAnswers(Supplier<ApiClient> api, long maxAge) implements Agreement.Api {

    @Override
    public JsonNode state(Map<String, String> parameters) throws Exception {
        String query = parameters.entrySet().stream()
                .map(each -> each.getKey() + "=" + URLEncoder.encode(each.getValue(), UTF_8))
                .collect(Collectors.joining("&"));
        return api.get().expect(200, "GET", "state?" + query, "").path("features");
    }

    @Override
    public JsonNode ogc() throws Exception {
        return new ObjectMapper()
                .readTree(api.get()
                        .send("GET", "../ogc/collections/state/items?limit=100", "")
                        .body())
                .path("features");
    }

    @Override
    public JsonNode series(List<String> entities, String field, String kind, long from, long to) throws Exception {
        String query = "history/series?field=%s&kind=%s&step=%d&from=%s&to=%s"
                .formatted(field, kind, Agreement.STEP, Agreement.timestamp(from), Agreement.timestamp(to));
        query += kind.equals("level") ? "&maxAge=" + maxAge : "";
        JsonNode answer = entities.equals(Town.GARAGES)
                ? api.get().expect(200, "POST", query, "{'stages': [{'categories': ['garage']}]}")
                : api.get().expect(200, "GET", query + "&entity=" + entities.get(0), "");
        return answer.path("series");
    }
}
