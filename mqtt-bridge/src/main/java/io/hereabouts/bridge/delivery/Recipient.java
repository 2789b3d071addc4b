package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.delivery.CopyForm.NamedEvent;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.model.interest.Group;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.RetainFlag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one client gets of one publication.
 *
 * @param qos the lower of the publication's and the highest of the matching subscriptions'
 * @param subscriptionIdentifiers of the matching subscriptions
 * @param retain {@code RETAINED} if the client gets it because it was retained (MQTT 5.0 §3.3.1.3)
 * @param group null unless the client gets it as a member of a shared subscription
 */
public record Recipient(
        String client,
        int qos,
        List<Integer> subscriptionIdentifiers,
        RetainFlag retain,
        @Nullable Group group,
        CopyForm form) {

    /** Creates a recipient that gets the publication unchanged. */
    public Recipient(
            String client,
            int qos,
            List<Constraint.Name> names,
            List<Integer> subscriptionIdentifiers,
            RetainFlag retain,
            @Nullable Group group) {
        this(client, qos, subscriptionIdentifiers, retain, group, new CopyForm("", names, List.of(), false));
    }

    /** Returns this recipient with events. A redacted copy names its subscriptions only in the events. */
    Recipient with(String topicPrefix, List<NamedEvent> events, boolean redacted) {
        return new Recipient(
                client,
                qos,
                subscriptionIdentifiers,
                retain,
                group,
                new CopyForm(topicPrefix, redacted ? List.of() : names(), events, redacted));
    }

    /** See {@link CopyForm#names}. */
    public List<Constraint.Name> names() {
        return form.names();
    }

    /** Whether a restored session would find this copy again, from its subscriptions and the deliveries alone. */
    boolean isReproducible() {
        return group == null && retain != RetainFlag.RETAINED;
    }

    List<String> names(NameKind kind) {
        return names().stream()
                .filter(name -> name.kind() == kind)
                .map(Constraint.Name::value)
                .toList();
    }
}
