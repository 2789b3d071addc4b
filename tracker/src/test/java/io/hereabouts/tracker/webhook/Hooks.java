package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.webhook.WebhookRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;

/** Creates the rules of webhooks for tests. */
final class Hooks {

    private Hooks() {}

    /** Returns the rule with these keys, which are written as inside a YAML flow mapping. */
    static WebhookRule rule(String name, String keys) throws InvalidDocumentException {
        return RuleSet.parse("webhooks: {" + name + ": {" + keys + "}}", DescriptorLimits.DEFAULT)
                .webhooks()
                .get(0);
    }
}
