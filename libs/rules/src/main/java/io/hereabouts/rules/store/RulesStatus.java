package io.hereabouts.rules.store;

import io.hereabouts.rules.webhook.WebhookStatus;
import io.hereabouts.schemas.status.RuleProblem;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the running edges and trackers report about the rules. Immutable.
 *
 * @param problems the distinct problems of single rules, in the order of the document
 * @param webhooks the status of each webhook, in the order of the document
 */
public record RulesStatus(List<Follower> processes, List<RuleProblem> problems, List<WebhookStatus> webhooks) {

    /**
     * A running process that follows the rules.
     *
     * @param kind {@code edge} or {@code tracker}
     * @param name the id of an edge, or the {@code pid@host} of a tracker
     * @param version the version in use; 0 for none
     * @param refusal the reason why the process has refused newer rules; null if it has refused none
     */
    public record Follower(
            String kind,
            String name,
            long version,
            @Nullable String refusal) {

        @Override
        public String toString() {
            return kind + " " + name + (version == 0 ? " uses no rules" : " uses version " + version)
                    + (refusal == null ? "" : ", because " + refusal);
        }
    }
}
