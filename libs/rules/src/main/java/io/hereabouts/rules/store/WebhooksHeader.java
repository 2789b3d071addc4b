package io.hereabouts.rules.store;

import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * The header {@code webhooks} of a version of the rules, which contains {@link RulesVersion#earlierWebhooks} as a JSON
 * object. Each version passes the times on to the next, because only the last versions are kept.
 */
final class WebhooksHeader {

    private static final String NAME = "webhooks";

    private WebhooksHeader() {}

    static void write(Headers headers, Map<String, Long> addedAt) {
        headers.add(NAME, JsonMappers.PLAIN.valueToTree(addedAt).toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the times in the header, or none if the header is absent or malformed. */
    static Map<String, Long> read(Headers headers) {
        Header header = headers.lastHeader(NAME);
        if (header == null || header.value() == null) {
            return Map.of();
        }
        try {
            Map<String, Long> addedAt = new HashMap<>();
            JsonMappers.PLAIN
                    .readTree(header.value())
                    .forEachEntry((name, time) -> addedAt.put(name, Math.max(0, time.asLong())));
            return Map.copyOf(addedAt);
        } catch (IOException e) {
            return Map.of();
        }
    }
}
