package io.hereabouts.rules.store;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.rules.RulesText;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * One stored version of the document of rules. Immutable.
 *
 * @param number counts the versions from 1
 * @param text the document as its author wrote it. It may be invalid for a process with other limits or another
 *     release.
 * @param user the user who has stored the version; empty for an anonymous user
 * @param storedAt the log append time, in epoch milliseconds
 * @param earlierWebhooks the {@link #webhooks} of the previous version
 * @param earlierRules the {@link #rules} of the previous version; empty if a release before 5.0.0 has stored this one
 */
public record RulesVersion(
        long number,
        String text,
        String user,
        long storedAt,
        Map<String, Long> earlierWebhooks,
        Optional<Map<String, Long>> earlierRules) {

    /** The version 0, which stands for a system that has never been given any rules. */
    public static final RulesVersion NONE = new RulesVersion(0, "", "", 0, Map.of(), Optional.empty());

    /**
     * Returns when each webhook of this version was added to the rules, in epoch milliseconds, by name and in the order
     * of the document. The rest of the document need not be valid. Takes time linear in the length of the text.
     */
    public Map<String, Long> webhooks() {
        // No tracker uses a malformed version, so it removes no webhook.
        return json().map(this::webhooksIn).orElse(earlierWebhooks);
    }

    private Map<String, Long> webhooksIn(JsonNode document) {
        Map<String, Long> webhooks = new LinkedHashMap<>();
        document.path("webhooks").forEachEntry((name, rule) -> webhooks.put(name, addedAt(name)));
        return webhooks;
    }

    /**
     * Returns when each collection, silence rule and alarm of this version was added, as {@link RuleTimes} takes it.
     * The time is 0 if it is unknown. The rest of the document need not be valid. Takes time linear in the length of
     * the text.
     */
    public Map<String, Long> rules() {
        return json().map(this::rulesIn).or(() -> earlierRules).orElse(Map.of());
    }

    private Map<String, Long> rulesIn(JsonNode document) {
        Map<String, Long> rules = new LinkedHashMap<>();
        for (String key : RuleTimes.KEYS) {
            document.path(key).forEachEntry((name, rule) -> {
                String path = RuleTimes.pathOf(key, name);
                long addedAt = earlierRules
                        .map(earlier -> earlier.getOrDefault(path, storedAt))
                        .orElse(0L);
                rules.put(path, addedAt);
            });
        }
        return rules;
    }

    /** Returns whether this version has a history rule. The rest of the document need not be valid. */
    public boolean hasHistoryRule() {
        return json().filter(document -> !document.path("history").isEmpty()).isPresent();
    }

    /** Returns the keys and values of the document, or empty if it is malformed. */
    Optional<JsonNode> json() {
        try {
            return Optional.of(RulesText.of(text).json());
        } catch (InvalidDocumentException e) {
            return Optional.empty();
        }
    }

    long addedAt(String webhook) {
        return earlierWebhooks.getOrDefault(webhook, storedAt);
    }
}
