package io.hereabouts.rules.store;

import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * The headers of a version of the rules that say when the rules of the previous version were added, each as a JSON
 * object. Each version passes the times on to the next, because only the last versions are kept.
 */
enum TimesHeader {
    /** Contains {@link RulesVersion#earlierWebhooks}. */
    WEBHOOKS("webhooks"),

    /** Contains {@link RulesVersion#earlierRules}. */
    RULES("rules");

    private final String key;

    TimesHeader(String key) {
        this.key = key;
    }

    void write(Headers headers, Map<String, Long> addedAt) {
        headers.add(key, JsonMappers.PLAIN.valueToTree(addedAt).toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the times in the header, or empty if the header is absent or malformed. */
    Optional<Map<String, Long>> read(Headers headers) {
        Header header = headers.lastHeader(key);
        if (header == null || header.value() == null) {
            return Optional.empty();
        }
        try {
            Map<String, Long> addedAt = new HashMap<>();
            JsonMappers.PLAIN
                    .readTree(header.value())
                    .forEachEntry((name, time) -> addedAt.put(name, Math.max(0, time.asLong())));
            return Optional.of(Map.copyOf(addedAt));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
