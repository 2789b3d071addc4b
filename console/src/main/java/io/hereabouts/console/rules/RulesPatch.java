package io.hereabouts.console.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.rules.RulesText;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The body of {@code PATCH /api/rules}: a few rules that are set or deleted in one version. Thread-safe. */
final class RulesPatch {

    /** Each change parses the whole document several times. */
    static final int MAX_CHANGES = 16;

    /** @param rule null to delete the rule */
    private record Change(String key, String name, @Nullable ObjectNode rule) {}

    private final List<Change> changes;

    private RulesPatch(List<Change> changes) {
        this.changes = changes;
    }

    /**
     * Reads a body such as <code>{"silence": {"vans": {"after": 60}, "old": null}}</code>.
     *
     * @throws HttpStatusException 400 if the body has another shape, no rule, or too many rules
     */
    static RulesPatch of(JsonNode body) {
        List<Change> changes = new ArrayList<>();
        for (Map.Entry<String, JsonNode> key : body.properties()) {
            if (!key.getValue().isObject()) {
                throw new HttpStatusException(400, key.getKey() + ": expected an object that maps names to rules");
            }
            key.getValue().forEachEntry((name, rule) -> {
                if (!rule.isObject() && !rule.isNull()) {
                    throw new HttpStatusException(
                            400, key.getKey() + "." + name + ": expected a rule, or null to delete the rule");
                }
                changes.add(new Change(key.getKey(), name, rule instanceof ObjectNode keys ? keys : null));
            });
        }
        if (changes.isEmpty() || changes.size() > MAX_CHANGES) {
            throw new HttpStatusException(
                    400, "body: changes " + changes.size() + " rules, expected 1 to " + MAX_CHANGES);
        }
        return new RulesPatch(changes);
    }

    /** Returns the text with all changes. Deleting a rule that does not exist changes nothing. */
    String applyTo(RulesText rules) throws RefusedRulesException {
        String text = apply(changes.get(0), rules);
        try {
            for (Change change : changes.subList(1, changes.size())) {
                text = apply(change, RulesText.of(text));
            }
        } catch (InvalidDocumentException e) {
            throw RefusedRulesException.invalid(e);
        }
        return text;
    }

    private static String apply(Change change, RulesText rules) {
        return change.rule() == null
                ? rules.without(change.key(), change.name())
                : rules.with(change.key(), change.name(), change.rule());
    }

    /** Describes the changes for the audit log. */
    List<String> descriptions() {
        return changes.stream()
                .map(each -> (each.rule() == null ? "delete " : "set ") + each.key() + "." + each.name())
                .toList();
    }
}
