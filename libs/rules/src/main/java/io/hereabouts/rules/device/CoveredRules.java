package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.status.RuleProblem;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the publish rules that never apply, because one earlier rule matches all their messages. Such a document is
 * still valid, because earlier releases have stored it. Stateless.
 */
public final class CoveredRules {

    private static final List<String> BOUND = List.of("clientid", "username");

    private CoveredRules() {}

    /**
     * Returns the index of the first topic pattern that matches all messages of another one. Returns -1 if there is
     * none before the first invalid pattern.
     */
    public static int firstCovering(List<String> patterns, String other) {
        try {
            TopicPattern covered = new TopicPattern(other);
            for (int i = 0; i < patterns.size(); i++) {
                if (new TopicPattern(patterns.get(i)).covers(covered, BOUND)) {
                    return i;
                }
            }
            return -1;
        } catch (IllegalArgumentException e) {
            return -1;
        }
    }

    /**
     * Returns a problem for each such rule, in the order of the document. Returns none if the document has an
     * invalid topic pattern. Takes time quadratic in the number of publish rules.
     */
    public static List<RuleProblem> in(JsonNode document) {
        List<TopicPattern> earlier = new ArrayList<>();
        List<RuleProblem> problems = new ArrayList<>();
        try {
            for (JsonNode rule : document.path("publish")) {
                TopicPattern pattern = new TopicPattern(rule.path("topic").asText());
                earlier.stream()
                        .filter(first -> first.covers(pattern, BOUND))
                        .findFirst()
                        .ifPresent(first -> problems.add(new RuleProblem(
                                "publish",
                                pattern.toString(),
                                "never applies, because the earlier rule " + first
                                        + " matches all its topic names; move it above that rule")));
                earlier.add(pattern);
            }
        } catch (IllegalArgumentException e) {
            return List.of();
        }
        return problems;
    }
}
