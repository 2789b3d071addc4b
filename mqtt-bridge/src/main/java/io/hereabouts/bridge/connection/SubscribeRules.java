package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedFilter;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.ConstraintParser;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Authorizes and parses each topic filter of a SUBSCRIBE. User properties belong to the packet, so they apply to all of
 * its topic filters. Thread-safe.
 */
final class SubscribeRules {

    /** The outcome of authorizing and parsing one topic filter. */
    sealed interface Decision {}

    /** The decision to accept a topic filter, with the subscription that is to be added to the session. */
    record Serve(Subscription wanted) implements Decision {}

    /**
     * The decision to refuse a topic filter, with the reason code and the Reason String for the SUBACK.
     *
     * @param tag the value of the tag {@code reason} in the metric that counts refusals
     */
    record Refuse(String tag, ReasonCode code, String text) implements Decision {}

    /**
     * The CPU time that each SUBSCRIBE adds to the client's quota, which is about what any SUBSCRIBE costs an edge.
     * Only parsing that takes longer reduces the quota.
     */
    private static final long NANOS_PER_SUBSCRIBE = 5_000_000;

    private static final long NANOS_PER_CHARACTER = 1_000;

    private final ConstraintParser constraints;
    private final NamedSubscriptions named;
    private final UserPropertyNames names;
    private final Security security;
    private final EventSpelling eventSpelling;

    SubscribeRules(
            DescriptorLimits limits,
            UserPropertyNames names,
            NamedSubscriptions named,
            Security security,
            Devices devices) {
        this.constraints = new ConstraintParser(limits, names);
        this.names = names;
        this.named = named;
        this.security = security;
        this.eventSpelling = new EventSpelling(devices, security);
    }

    UserPropertyNames names() {
        return names;
    }

    /** Returns a decision for each topic filter, in order. All topic filters must be well-formed. */
    List<Decision> decide(Client client, SubscribePacket packet, CpuQuotas.Quota quota) {
        ConstraintParser.Result constraint = UserPropertySpelling.check(packet.properties(), names)
                .<ConstraintParser.Result>map(text -> new ConstraintParser.Invalid("misspelled_property", text))
                .orElseGet(() -> parse(client, packet, quota));
        return packet.filters().stream()
                .map(filter -> resolveName(client, filter, constraint))
                .toList();
    }

    /** Returns a warning about the subscriptions that {@link #decide} has accepted, or an empty string. */
    String warningAbout(Client client, List<Subscription> accepted) {
        return eventSpelling.check(client, accepted);
    }

    /**
     * Parses the user properties of a SUBSCRIBE into a constraint, and charges the CPU time to {@code quota}.
     * Neighborhoods, geofences and content filters are costly to parse, so the client first needs a grant for at least
     * one of the topic filters.
     */
    private ConstraintParser.Result parse(Client client, SubscribePacket packet, CpuQuotas.Quota quota) {
        UserProperties properties = packet.properties();
        int characters = Stream.of(names.neighborhood(), names.geofence(), names.contentFilter())
                .mapToInt(name -> properties.first(name).orElse("").length())
                .sum();
        if (characters == 0) {
            return constraints.parse(properties::values);
        }
        boolean hasGeofence = properties.first(names.geofence()).isPresent();
        List<String> filters = packet.topicFilters();
        if (filters.stream().noneMatch(filter -> hasGrantOn(client, filter, hasGeofence))) {
            return new ConstraintParser.Invalid(
                    "not_authorized",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to subscribe to " + filters.get(0) + (hasGeofence ? " with a geofence" : ""));
        }
        quota.earn(NANOS_PER_SUBSCRIBE + NANOS_PER_CHARACTER * characters);
        if (!quota.tryStart(0)) {
            return new ConstraintParser.Invalid(
                    "too_costly",
                    ReasonCode.QUOTA_EXCEEDED,
                    "the client's neighborhoods, geofences and content filters take too long to"
                            + " parse; try again later");
        }
        ConstraintParser.Result result = constraints.parse(properties::values);
        quota.stop();
        return result;
    }

    private static boolean hasGrantOn(Client client, String filter, boolean hasGeofence) {
        return client.acl()
                .map(acl ->
                        acl.hasSubscribeGrantOn(SubscribedFilter.parse(filter).topicFilter(), hasGeofence))
                .orElse(true);
    }

    /**
     * Decides on one topic filter. If the topic filter begins with the prefix of a named subscription, that prefix is
     * first removed, and the constraint is taken from the rules.
     */
    private Decision resolveName(Client client, SubscribePacket.Filter filter, ConstraintParser.Result constraint) {
        SubscribedFilter subscribed = SubscribedFilter.parse(filter.text());
        Subscription.Options options = client.protocol().isBrokerBridge()
                ? new Subscription.Options(
                        filter.options().qos(), subscribed.share().isNone(), true, 0, null)
                : filter.options();
        if (!subscribed.topicFilter().value().startsWith(TopicName.NAMED)
                || !(constraint instanceof ConstraintParser.Valid sent)) {
            return check(client, subscribed, options, constraint);
        }
        if (sent.constraint() instanceof Constraint.Named) {
            return invalid(
                    "named_subscription",
                    filter.text()
                            + ": the rules define this subscription; send the SUBSCRIBE without"
                            + " neighborhood, geofence or content filter");
        }
        NamedFilter parsed;
        try {
            parsed = named.parse(subscribed.topicFilter(), client.id(), client.chargedUser());
        } catch (IllegalArgumentException e) {
            return new Refuse(
                    "named_subscription", ReasonCode.TOPIC_FILTER_INVALID, filter.text() + ": " + e.getMessage());
        }
        return check(client, new SubscribedFilter(subscribed.share(), parsed.topicFilter()), options, parsed.named());
    }

    private Decision check(
            Client client,
            SubscribedFilter subscribed,
            Subscription.Options options,
            ConstraintParser.Result constraint) {
        TopicFilter filter = subscribed.topicFilter();
        boolean shared = !subscribed.share().isNone();
        boolean status = SystemTopics.isStatus(filter.value()) && !shared;
        boolean membersOnly = client.isFieldEdge() && filter.equals(SystemTopics.ACCESS);
        boolean events = TrackerTopics.mayMatchPublished(filter.value());
        if (filter.value().startsWith(SystemTopics.ROOT) && !status && !events && !membersOnly) {
            return new Refuse(
                    "reserved_topic",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    subscribed.text() + ": topics below " + SystemTopics.ROOT + " are internal, except those below "
                            + TrackerTopics.EVENTS + ", " + TrackerTopics.AGGREGATES + " and, without $share, "
                            + SystemTopics.STATUS);
        }
        // A missing grant is ignored for a subscription to status topics, because these topics need no grant.
        if (constraint instanceof ConstraintParser.Invalid invalid
                && !(status && invalid.code() == ReasonCode.NOT_AUTHORIZED)) {
            return new Refuse(invalid.reason(), invalid.code(), invalid.text());
        }
        if (filter.levels() > TopicFilter.MAX_LEVELS) {
            return new Refuse(
                    "deep_topic_filter",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    "topic filter has " + filter.levels() + " levels, the limit is " + TopicFilter.MAX_LEVELS);
        }
        if (status) {
            return new Serve(Subscription.plain(client.id(), subscribed, options));
        }
        ConstraintParser.Valid valid = (ConstraintParser.Valid) constraint;
        Optional<String> notShareable = shared ? valid.constraint().whyNotShareable() : Optional.empty();
        if (notShareable.isPresent()) {
            return invalid("shared_around", names.geofence() + ": " + notShareable.get());
        }
        if (shared && valid.constraint().detection() != null) {
            return invalid("detect", names.detect() + ": events follow one session, and cannot be shared");
        }
        if (events && valid.constraint().detection() != null) {
            return invalid(
                    "detect",
                    names.detect()
                            + ": cannot be applied to the tracker's events; subscribe to the topics"
                            + " on which the vehicles publish");
        }
        var wanted = new Subscription(client.id(), filter, subscribed.share(), valid.constraint(), options);
        return client.admission()
                .flatMap(admission ->
                        security.whyForbidden(admission, client.acl().orElseThrow(), wanted))
                .<Decision>map(text -> new Refuse("not_authorized", ReasonCode.NOT_AUTHORIZED, text))
                .orElse(new Serve(wanted));
    }

    private static Refuse invalid(String tag, String text) {
        return new Refuse(tag, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, text);
    }
}
