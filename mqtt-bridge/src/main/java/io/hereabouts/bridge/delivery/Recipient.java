package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.delivery.CopyForm.NamedEvent;
import io.hereabouts.bridge.event.Gone;
import io.hereabouts.model.interest.Group;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.subscription.Constraint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client that is to receive one publication, with the QoS and the properties of its copy.
 *
 * @param qos the lower of two values: the publication's QoS, and the highest QoS of the matching subscriptions
 * @param subscriptionIdentifiers the Subscription Identifiers of the matching subscriptions
 * @param retain {@code RETAINED} if the publication is sent as a retained message (MQTT 5.0 §3.3.1.3)
 * @param group the shared subscription group through which the client gets the publication; null if it is not shared
 * @param form the changes that are made to the publication for this client
 * @param causes the matches and events that {@link CopyAuthorizer} checks; may be empty if the session has no user, or
 *     if only plain subscriptions have matched
 */
public record Recipient(
        String client,
        int qos,
        List<Integer> subscriptionIdentifiers,
        RetainFlag retain,
        @Nullable Group group,
        CopyForm form,
        List<Cause> causes) {

    /** Creates a recipient that gets the publication unchanged. */
    public Recipient(
            String client,
            int qos,
            List<Constraint.Name> names,
            List<Integer> subscriptionIdentifiers,
            RetainFlag retain,
            @Nullable Group group) {
        this(client, qos, subscriptionIdentifiers, retain, group, new CopyForm("", names, List.of(), false), List.of());
    }

    /**
     * Returns a copy of this recipient with a topic prefix and events. If the copy is redacted, the names of the
     * subscriptions appear only in the events.
     */
    public Recipient with(String topicPrefix, List<NamedEvent> events, boolean redacted) {
        return new Recipient(
                client,
                qos,
                subscriptionIdentifiers,
                retain,
                group,
                new CopyForm(topicPrefix, redacted ? List.of() : names(), events, redacted, form.gone()),
                causes);
    }

    /** Returns a copy of this recipient that reports the exit of a forgotten entity; null stands for no such exit. */
    public Recipient about(@Nullable Gone gone) {
        var changed = new CopyForm(form.topicPrefix(), names(), form.events(), form.redacted(), gone);
        return new Recipient(client, qos, subscriptionIdentifiers, retain, group, changed, causes);
    }

    /** Returns a copy of this recipient that gets an empty message in place of a retained message that is cleared. */
    public Recipient asClearingOf(Message retained) {
        return about(new Gone(retained.key(), /* topic= */ ""));
    }

    public Recipient causedBy(List<Cause> all) {
        return new Recipient(client, qos, subscriptionIdentifiers, retain, group, form, List.copyOf(all));
    }

    public Recipient withClient(String other) {
        return new Recipient(other, qos, subscriptionIdentifiers, retain, group, form, causes);
    }

    /** Returns the names that the client gave the matching subscriptions. */
    public List<Constraint.Name> names() {
        return form.names();
    }

    /**
     * Returns whether a restored session would find this copy again by rereading the deliveries. That is not the case
     * for retained messages and shared subscriptions, so a cursor must list those copies.
     */
    public boolean isReproducible() {
        return group == null && retain != RetainFlag.RETAINED;
    }

    public List<String> names(NameKind kind) {
        return names().stream()
                .filter(name -> name.kind() == kind)
                .map(Constraint.Name::value)
                .toList();
    }
}
