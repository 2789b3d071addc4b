package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.security.ConstraintFacts;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes each copy at the moment when it is sent or resent. A change of the security file therefore applies to all
 * queues at once, although no queue is read or written for it. Owned by the edge loop.
 */
public final class CopyAuthorizer {

    private final ClientTable sessions;
    private final SubscriptionTable subscriptions;

    CopyAuthorizer(ClientTable sessions, SubscriptionTable subscriptions) {
        this.sessions = sessions;
        this.subscriptions = subscriptions;
    }

    /**
     * Returns the recipient without the names, identifiers and events of the causes that are now forbidden, because
     * those would reveal where the publisher is. The result is redacted if the client may see only the events.
     *
     * @return null if the client, which must be connected, may not receive the copy at all
     */
    public @Nullable Recipient authorize(Recipient queued, String topic) {
        ClientAttributes client = sessions.of(queued.client());
        if (client.admission() == null) {
            return queued;
        }
        Grants grants = client.grants();
        CopyForm form = queued.form();
        if (form.isOfPlainSubscriptions()) {
            return grants.mayRead(topic, ConstraintFacts.PLAIN) || SystemTopics.isStatus(topic) ? queued : null;
        }
        boolean isPresumed =
                queued.causes().isEmpty() || queued.causes().getFirst().presumedOn() != null;
        List<Cause> causes = isPresumed ? presumedCauses(queued, topic) : queued.causes();
        List<Cause> allowed = causes.stream()
                .filter(cause -> grants.mayRead(topic, cause.selection()))
                .toList();
        if (allowed.isEmpty()) {
            return null;
        }
        Recipient rest = !isPresumed && allowed.size() == causes.size() ? queued : restrict(queued, allowed);
        return allowed.stream().anyMatch(Cause::covered) || grants.mayRead(topic, ConstraintFacts.PLAIN)
                ? rest
                : rest.with(form.topicPrefix(), rest.form().events(), /* redacted= */ true);
    }

    private static Recipient restrict(Recipient queued, List<Cause> allowed) {
        Set<String> names = allowed.stream().map(Cause::name).collect(Collectors.toSet());
        Set<String> events = allowed.stream().map(Cause::event).collect(Collectors.toSet());
        var form = new CopyForm(
                queued.form().topicPrefix(),
                queued.names().stream()
                        .filter(name -> names.contains(name.value()))
                        .toList(),
                queued.form().events().stream()
                        .filter(event -> events.contains(event.text()))
                        .toList(),
                queued.form().redacted(),
                queued.form().gone());
        List<Integer> identifiers = allowed.stream()
                .map(Cause::identifier)
                .filter(id -> id != 0)
                .distinct()
                .toList();
        return new Recipient(
                queued.client(), queued.qos(), identifiers, queued.retain(), queued.group(), form, allowed);
    }

    /**
     * Returns the presumed causes that apply to a topic name. The client's present plain subscriptions count too,
     * because they reveal nothing that the client could not receive anyway.
     */
    private List<Cause> presumedCauses(Recipient queued, String topic) {
        Stream<Cause> constrained = queued.causes().stream()
                .filter(cause -> Objects.requireNonNull(cause.presumedOn()).matches(topic));
        Stream<Cause> plain = subscriptions.ofClient(queued.client()).stream()
                .filter(each -> !each.isConstrained() && each.topicFilter().matches(topic))
                .map(Cause::of);
        return (queued.form().topicPrefix().isEmpty() ? Stream.concat(constrained, plain) : constrained).toList();
    }
}
