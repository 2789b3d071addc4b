package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.UserProperties;
import com.hivemq.extension.sdk.api.packets.subscribe.RetainHandling;
import com.hivemq.extension.sdk.api.packets.subscribe.SubscribePacket;
import io.hereabouts.bridge.devices.NamedFilter;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.ConstraintParser;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides on each topic filter of a SUBSCRIBE. User properties belong to the packet, so they hold for all of its topic
 * filters.
 */
final class SubscribeRules {

    /** What to do with a topic filter. */
    sealed interface Decision {}

    /** It becomes a subscription of the session. */
    record Serve(Subscription wanted) implements Decision {}

    /** It asks for the status of the client's neighborhoods. */
    record Status(Subscription wanted) implements Decision {}

    /** @param reason tag of the counter */
    record Refuse(String reason, ReasonCode code, String text) implements Decision {}

    /** Whether the security file grants the client a subscription; the neighborhood is empty for a plain one. */
    interface Granted {
        boolean test(TopicFilter topicFilter, Optional<NeighborhoodDescriptor> neighborhood, Constraint constraint);
    }

    /** About what any SUBSCRIBE costs an edge; only what takes longer counts against the client. */
    private static final long NANOS_PER_SUBSCRIBE = 5_000_000;

    private static final long NANOS_PER_CHARACTER = 1_000;

    private static final int MAX_TOPIC_FILTER_BYTES = 65_535;
    private static final int HIDING_BYTES = HiddenTopics.hide("", "", "").length();

    private final ConstraintParser constraints;
    private final NamedSubscriptions named;
    private final UserPropertyNames names;
    private final CpuQuotas.Quota quota;
    private final String client;
    private final Connection connection;
    private final Granted granted;

    SubscribeRules(
            ConstraintParser constraints,
            NamedSubscriptions named,
            UserPropertyNames names,
            Connection connection,
            Granted granted) {
        this.granted = granted;
        this.named = named;
        this.names = names;
        this.constraints = constraints;
        this.client = connection.client;
        this.connection = connection;
        this.quota = connection.openQuota();
    }

    /** A decision for each topic filter, in order. */
    List<Decision> decide(SubscribePacket packet) {
        List<com.hivemq.extension.sdk.api.packets.subscribe.Subscription> filters = packet.getSubscriptions();
        List<Decision> decisions = new ArrayList<>(filters.size());
        if (filters.stream().anyMatch(f -> isMalformed(f.getTopicFilter()))) {
            // HiveMQ may disconnect the client for this, but only after the authorizers: so nothing must be started
            // here, and what HiveMQ takes for well-formed must not get past the rules.
            filters.forEach(f -> decisions.add(new Refuse(
                    "malformed_topic_filter",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    "a topic filter of the packet is malformed")));
            return decisions;
        }
        ConstraintParser.Result constraint = UserPropertySpelling.check(packet.getUserProperties(), names)
                .<ConstraintParser.Result>map(text -> new ConstraintParser.Invalid("misspelled_property", text))
                .orElseGet(() -> parse(packet));
        for (com.hivemq.extension.sdk.api.packets.subscribe.Subscription f : filters) {
            Subscription.Options options = new Subscription.Options(
                    f.getQos().getQosNumber(),
                    f.getNoLocal(),
                    f.getRetainAsPublished(),
                    retainHandling(f.getRetainHandling()),
                    packet.getSubscriptionIdentifier().orElse(null));
            decisions.add(decide(f.getTopicFilter(), options, constraint));
        }
        return decisions;
    }

    /** Parses the user properties, but nothing costly unless the client has a grant for one of the topic filters. */
    private ConstraintParser.Result parse(SubscribePacket packet) {
        UserProperties properties = packet.getUserProperties();
        int characters = Stream.of(names.neighborhood(), names.geofence(), names.contentFilter())
                .mapToInt(name -> properties.getFirst(name).orElse("").length())
                .sum();
        if (characters == 0) {
            return constraints.parse(properties::getAllForName);
        }
        boolean hasGeofence = properties.getFirst(names.geofence()).isPresent();
        List<String> filters = packet.getSubscriptions().stream()
                .map(each -> each.getTopicFilter())
                .toList();
        if (filters.stream().noneMatch(filter -> hasGrantOn(filter, hasGeofence))) {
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
                    "the client's neighborhoods, geofences and content filters take too long to read; try again later");
        }
        ConstraintParser.Result result = constraints.parse(properties::getAllForName);
        quota.stop();
        return result;
    }

    private boolean hasGrantOn(String filter, boolean hasGeofence) {
        return connection
                .acl()
                .map(acl ->
                        acl.hasSubscribeGrantOn(SubscribedFilter.parse(filter).topicFilter(), hasGeofence))
                .orElse(true);
    }

    private Decision decide(String filter, Subscription.Options options, ConstraintParser.Result constraint) {
        SubscribedFilter subscribed = SubscribedFilter.parse(filter);
        if (!subscribed.topicFilter().value().startsWith(TopicName.NAMED)
                || !(constraint instanceof ConstraintParser.Valid sent)) {
            return decide(subscribed, options, constraint);
        }
        if (sent.constraint().id() != null) {
            return new Refuse(
                    "named_subscription",
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    filter + ": has its properties from devices.file, expected none in the SUBSCRIBE");
        }
        NamedFilter parsed;
        try {
            parsed = named.parse(subscribed.topicFilter());
        } catch (IllegalArgumentException e) {
            return new Refuse("named_subscription", ReasonCode.TOPIC_FILTER_INVALID, filter + ": " + e.getMessage());
        }
        return decide(new SubscribedFilter(subscribed.share(), parsed.topicFilter()), options, parsed.named());
    }

    private Decision decide(
            SubscribedFilter subscribed, Subscription.Options options, ConstraintParser.Result constraint) {
        String filter = subscribed.text();
        TopicFilter inner = subscribed.topicFilter();
        boolean shared = !subscribed.share().isNone();
        boolean status = HiddenTopics.isStatus(inner.value());
        boolean membersOnly = UplinkProtocol.isFieldEdge(client) && inner.equals(HiddenTopics.ACCESS);
        if ((HiddenTopics.isHidden(inner.value()) && !membersOnly) || (shared && status)) {
            return new Refuse(
                    "hidden_topic",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    filter + ": topics below " + HiddenTopics.ROOT + " are internal, but for those below "
                            + HiddenTopics.STATUS + " without $share");
        }
        // A subscription to status topics needs no grant.
        if (constraint instanceof ConstraintParser.Invalid invalid
                && !(status && invalid.code() == ReasonCode.NOT_AUTHORIZED)) {
            return new Refuse(invalid.reason(), invalid.code(), invalid.text());
        }
        int levels = inner.levels();
        if (levels > TopicFilter.MAX_LEVELS) {
            return new Refuse(
                    "deep_topic_filter",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    "topic filter has " + levels + " levels, the limit is " + TopicFilter.MAX_LEVELS);
        }
        if (!connection.maySubscribe(filter, options.qos())) {
            return new Refuse("not_authorized", ReasonCode.NOT_AUTHORIZED, "not authorized to subscribe to " + filter);
        }
        if (status) {
            return new Status(Subscription.plain(client, subscribed, options));
        }
        ConstraintParser.Valid valid = (ConstraintParser.Valid) constraint;
        Optional<NeighborhoodDescriptor> neighborhood = valid.descriptor();
        Geofence geofence = valid.constraint().geofence();
        if (shared && geofence instanceof Geofence.Around) {
            return new Refuse(
                    "shared_around",
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    names.geofence() + ": AROUND follows one client, and cannot be shared");
        }
        if (shared && valid.constraint().detection() != null) {
            return new Refuse(
                    "detect",
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    names.detect() + ": events follow one session, and cannot be shared");
        }
        if (!granted.test(inner, neighborhood, valid.constraint())) {
            return new Refuse(
                    "not_authorized",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to subscribe to " + filter
                            + (neighborhood.isPresent()
                                    ? " in this neighborhood"
                                    : geofence == null ? " without a neighborhood" : "")
                            + (valid.constraint().moving() == null ? "" : " with a moving stage")
                            + (geofence == null ? "" : " with a geofence")
                            + (valid.constraint().testsFixesOutside()
                                    ? " with events that have a content filter or a wide hysteresis"
                                    : ""));
        }
        // HiveMQ grants a plain shared subscription no more than QoS 1
        boolean isDowngraded =
                shared && (valid.constraint().id() == null || valid.constraint().isContentOnly());
        Subscription wanted = new Subscription(
                client, inner, subscribed.share(), valid.constraint(), isDowngraded ? options.atMost(1) : options);
        return wanted.isConstrained() ? hidden(wanted) : new Serve(wanted);
    }

    private Decision hidden(Subscription wanted) {
        int bytes = wanted.filter().text().getBytes(StandardCharsets.UTF_8).length;
        if (bytes + HIDING_BYTES > MAX_TOPIC_FILTER_BYTES) {
            return new Refuse(
                    "long_topic_filter",
                    ReasonCode.TOPIC_FILTER_INVALID,
                    "topic filter has " + bytes + " bytes, the limit with "
                            + (wanted.constraint().descriptor().isEmpty()
                                    ? "a geofence or content filter"
                                    : names.neighborhood())
                            + " is " + (MAX_TOPIC_FILTER_BYTES - HIDING_BYTES));
        }
        return new Serve(wanted);
    }

    private static int retainHandling(RetainHandling handling) {
        return switch (handling) {
            case SEND -> 0;
            case SEND_IF_NEW_SUBSCRIPTION -> 1;
            case DO_NOT_SEND -> 2;
        };
    }

    private static boolean isMalformed(String filter) {
        try {
            SubscribedFilter.parse(filter);
            return false;
        } catch (IllegalArgumentException e) {
            return true;
        }
    }
}
