package io.hereabouts.rules.store;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.webhook.StoredWebhook;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The rules that a process uses: the newest stored version that is valid for this process. Immutable.
 *
 * @param times when the rules were added
 * @param refusal the reason why the process does not use the newest version; empty if it does
 */
public record RulesInUse(RulesVersion version, RuleSet rules, RuleTimes times, Optional<String> refusal) {

    static final RulesInUse NONE = new RulesInUse(RulesVersion.NONE, RuleSet.NONE, RuleTimes.NONE, Optional.empty());

    private static final int REPORTED_PROBLEMS = 3;

    public List<StoredWebhook> webhooks() {
        return rules.webhooks().stream()
                .map(rule -> new StoredWebhook(rule, version.addedAt(rule.name())))
                .toList();
    }

    /**
     * Returns the rules to use after the stored versions have changed. If none of them is valid, the present rules stay
     * in use. No text makes this method throw.
     *
     * @param stored the versions, newest first
     */
    RulesInUse next(List<RulesVersion> stored, DescriptorLimits limits) {
        Optional<String> why = Optional.empty();
        for (RulesVersion candidate : stored) {
            if (candidate.equals(version)) {
                break;
            }
            try {
                RuleSet parsed = RuleSet.parse(candidate.text(), limits);
                return new RulesInUse(candidate, parsed, new RuleTimes(candidate.rules()), why);
            } catch (InvalidDocumentException | RuntimeException | StackOverflowError e) {
                why = why.or(() -> Optional.of("version " + candidate.number() + " is invalid: " + describe(e)));
            }
        }
        return new RulesInUse(version, rules, times, why);
    }

    private static String describe(Throwable failure) {
        return failure instanceof InvalidDocumentException invalid
                ? invalid.problems().stream()
                        .limit(REPORTED_PROBLEMS)
                        .map(String::valueOf)
                        .collect(Collectors.joining("; "))
                : failure.toString();
    }
}
