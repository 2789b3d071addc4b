package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.delivery.CopyForm.NamedEvent;
import io.hereabouts.bridge.event.Detected;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects one client's matching subscriptions and events for one publication, and combines them into as few
 * {@link Recipient}s as possible.
 *
 * <p>All subscriptions that are defined by user properties share one copy. A named subscription
 * ({@code hereabouts/in/…}) gets its own copy for each name and event, because these are part of the topic name. Not
 * thread-safe.
 */
final class Recipients {

    /** Orders subscriptions by QoS, and then by Retain As Published, with the lowest first. */
    private static final Comparator<Subscription> BY_STRENGTH = Comparator.comparingInt(
            each -> 2 * each.options().qos() + (each.options().retainAsPublished() ? 1 : 0));

    private record Matches(List<Subscription> subscriptions, Set<NamedEvent> events, List<Cause> causes) {}

    private final Map<String, Matches> byPrefix = new LinkedHashMap<>(2);
    private final boolean recordsCauses;

    /** @param recordsCauses whether the copies will have to be authorized */
    Recipients(boolean recordsCauses) {
        this.recordsCauses = recordsCauses;
    }

    void matched(Subscription subscription) {
        Matches matches = add(prefix(subscription), subscription);
        if (recordsCauses) {
            matches.causes.add(Cause.of(subscription));
        }
    }

    /** Adds an event. The client gets events in the order of these calls. */
    void detected(Detected detected) {
        Subscription subscription = detected.subscription();
        var event = new NamedEvent(detected.event(), nameInEvents(subscription));
        String prefix = "";
        if (subscription.constraint().isByTopic()) {
            String[] levels = nameAndEvent(subscription);
            if (levels.length == 2
                    && !levels[1].equals("+")
                    && !levels[1].equals(detected.event().toString())) {
                return;
            }
            prefix = TopicName.NAMED + event.name() + "/" + detected.event() + "/";
        }
        Matches matches = add(prefix, subscription);
        matches.events.add(event);
        if (recordsCauses) {
            matches.causes.add(Cause.of(subscription).withEvent(event, detected.covered()));
        }
    }

    static String nameInEvents(Subscription subscription) {
        return subscription.constraint().isByTopic()
                ? nameAndEvent(subscription)[0]
                : subscription.constraint().nameInEvents();
    }

    private static String[] nameAndEvent(Subscription named) {
        return named.constraint()
                .nameInEvents()
                .substring(TopicName.NAMED.length())
                .split("/", 2);
    }

    private Matches add(String prefix, Subscription subscription) {
        Matches matches = byPrefix.computeIfAbsent(
                prefix, absent -> new Matches(new ArrayList<>(2), new LinkedHashSet<>(), new ArrayList<>()));
        matches.subscriptions.add(subscription);
        return matches;
    }

    void addTo(List<Recipient> out, int publishedQos) {
        byPrefix.forEach((prefix, matches) -> {
            Recipient recipient = of(matches.subscriptions, publishedQos).causedBy(matches.causes);
            out.add(
                    matches.events.isEmpty()
                            ? recipient
                            : recipient.with(prefix, List.copyOf(matches.events), /* redacted= */ false));
        });
    }

    static Recipient of(Subscription subscription, int publishedQos) {
        return of(
                subscription,
                publishedQos,
                subscription.options().retainAsPublished() ? RetainFlag.AS_PUBLISHED : RetainFlag.CLEARED);
    }

    static Recipient of(Subscription subscription, int publishedQos, RetainFlag retain) {
        Constraint.Name name = name(subscription);
        Integer identifier = subscription.options().identifier();
        return new Recipient(
                subscription.client(),
                Math.min(publishedQos, subscription.options().qos()),
                identifier == null ? List.of() : List.of(identifier),
                retain,
                subscription.isShared() ? subscription.group() : null,
                new CopyForm(prefix(subscription), name == null ? List.of() : List.of(name), List.of(), false),
                List.of());
    }

    /**
     * Returns a single recipient for several matching subscriptions of one client. The subscription with the highest
     * QoS determines the QoS and the RETAIN flag.
     */
    static Recipient of(List<Subscription> subscriptions, int publishedQos) {
        Recipient one = of(Collections.max(subscriptions, BY_STRENGTH), publishedQos);
        if (subscriptions.size() == 1) {
            return one;
        }
        Set<Constraint.Name> names = new LinkedHashSet<>(2 * subscriptions.size());
        Set<Integer> identifiers = new LinkedHashSet<>();
        for (Subscription each : subscriptions) {
            Constraint.Name name = name(each);
            if (name != null) {
                names.add(name);
            }
            if (each.options().identifier() != null) {
                identifiers.add(each.options().identifier());
            }
        }
        return new Recipient(
                one.client(),
                one.qos(),
                List.copyOf(identifiers),
                one.retain(),
                one.group(),
                new CopyForm(one.form().topicPrefix(), List.copyOf(names), List.of(), false),
                List.of());
    }

    private static Constraint.@Nullable Name name(Subscription subscription) {
        Constraint constraint = subscription.constraint();
        return constraint instanceof Constraint.Named named && !named.isByTopic() ? named.id() : null;
    }

    private static String prefix(Subscription subscription) {
        return subscription.constraint().isByTopic() ? subscription.name().orElseThrow() + "/" : "";
    }
}
