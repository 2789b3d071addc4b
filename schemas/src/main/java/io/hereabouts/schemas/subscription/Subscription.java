package io.hereabouts.schemas.subscription;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Intersection;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A subscription of one client: a topic filter with its MQTT options, and a constraint. Immutable.
 *
 * @param share {@link ShareName#NONE} unless the subscription is shared
 */
public record Subscription(
        String client, TopicFilter topicFilter, ShareName share, Constraint constraint, Options options) {

    private static final int LEVEL_BYTES = 200;

    /** The bytes of the further indexes that list a subscription with a constraint or a share name. */
    private static final int INDEX_BYTES = 1_200;

    private static final int CIRCLE_BYTES = 2_000;
    private static final int REFERENCE_BYTES = 500;
    private static final int POSITION_BYTES = 200;
    private static final int FILTER_CHARACTER_BYTES = 100;

    /**
     * The bytes for each character of a subscription, whose texts are also in its stored record and in that record's
     * key.
     */
    private static final long TEXT_WEIGHT = 4;

    // Each character of a topic filter beyond this length counts as LONG_FILTER_WEIGHT bytes of memory, because Kafka
    // and the routers keep a copy of the topic filter for each partition.
    private static final int LONG_FILTER = 256;
    private static final int LONG_FILTER_WEIGHT = 100;

    /** The few combinations of options without a Subscription Identifier, which subscriptions share to save memory. */
    private static final Map<Options, Options> COMMON_OPTIONS = new ConcurrentHashMap<>();

    private static final Constraint PLAIN = new Constraint.Plain();

    public Subscription {
        options = options.identifier() == null ? COMMON_OPTIONS.computeIfAbsent(options, first -> first) : options;
        constraint = constraint instanceof Constraint.Plain ? PLAIN : constraint;
    }

    /**
     * The subscription options of MQTT 5.0 §3.8.3.1.
     *
     * @param qos the granted QoS, 0 to 2
     * @param retainHandling the Retain Handling option, 0 to 2
     * @param identifier the Subscription Identifier; null if the client sent none
     */
    public record Options(
            int qos,
            boolean noLocal,
            boolean retainAsPublished,
            int retainHandling,
            @Nullable Integer identifier) {}

    /**
     * The identity of a subscription. A new subscription replaces an existing one with the same key.
     *
     * @param name the name of the constraint; empty for a plain subscription
     */
    public record Key(String client, SubscribedFilter filter, Optional<String> name) {}

    /** Creates a plain subscription, which has no constraint. */
    public static Subscription plain(String client, SubscribedFilter filter, Options options) {
        return new Subscription(client, filter.topicFilter(), filter.share(), PLAIN, options);
    }

    public Key key() {
        return new Key(client, filter(), name());
    }

    /** Returns the {@linkplain Constraint.Name name} of the constraint; empty for a plain subscription. */
    public Optional<String> name() {
        return constraint.name();
    }

    /** Returns the neighborhood or region by which routers select publications; see {@link Constraint#neighborhood}. */
    public NeighborhoodId neighborhood() {
        return constraint.neighborhood();
    }

    /** Returns whether the subscription has a neighborhood, a geofence or a content filter. */
    public boolean isConstrained() {
        return constraint instanceof Constraint.Named;
    }

    /**
     * Returns whether routers send publications for this subscription. They send none for a plain subscription whose
     * topic filter begins with {@code $}, unless that filter can match the tracker's events.
     */
    public boolean isRouted() {
        String filter = topicFilter.value();
        return isConstrained() || !filter.startsWith("$") || TrackerTopics.mayMatchPublished(filter);
    }

    /**
     * Returns whether this subscription can receive the status messages of the client's neighborhoods, which the edge
     * itself generates. A topic filter such as {@code $hereabouts/#} receives both these statuses and the tracker's
     * events. If the client is a field edge, such a filter receives only the events, because a field edge generates its
     * own statuses.
     */
    public boolean mayMatchStatuses() {
        String filter = topicFilter.value();
        boolean spansStatusesAndEvents = TrackerTopics.mayMatchPublished(filter) && !TrackerTopics.isPublished(filter);
        return !isRouted()
                || (spansStatusesAndEvents && !isConstrained() && !isShared() && !UplinkProtocol.isFieldEdge(client));
    }

    public boolean isShared() {
        return !share.isNone();
    }

    /**
     * Returns the topic filter as the client sent it. For a named subscription this includes the prefix
     * {@code hereabouts/in/<name>}, which {@link #filter} omits.
     */
    public SubscribedFilter subscribed() {
        return constraint.isByTopic()
                ? new SubscribedFilter(share, TopicFilter.parse(name().orElseThrow() + "/" + topicFilter.value()))
                : filter();
    }

    public Subscription with(Constraint other) {
        return new Subscription(client, topicFilter, share, other, options);
    }

    /** Returns the share name together with the topic filter that publications are matched against. */
    public SubscribedFilter filter() {
        return new SubscribedFilter(share, topicFilter);
    }

    /**
     * Returns the shared subscription group.
     *
     * @throws IllegalArgumentException if the subscription is not shared
     */
    public Group group() {
        return new Group(neighborhood(), new SubscribedFilter(groupName(), topicFilter));
    }

    /**
     * Returns the share name that must be authorized: the client's share name without a suffix {@code ~<digest>}.
     * Internally, a group {@code g} with a geofence or a content filter is named {@code g~<digest>}. A client could
     * join that group by using the internal name as its share name, so it needs the same rights as for {@code g}.
     */
    public String baseShareName() {
        return share.value().replaceFirst("~[0-9a-f]{32}$", "");
    }

    /**
     * Returns the share name that routers see. If the edge tests a part of the constraint, such as a geofence or a
     * content filter, the constraint's digest is appended, so that different constraints form different groups.
     */
    private ShareName groupName() {
        return isShared() && constraint instanceof Constraint.TestedAtEdge tested
                ? new ShareName(share.value() + "~" + tested.digest())
                : share;
    }

    /**
     * Returns the <em>handle</em>: the 8-byte hash by which deliveries address this subscription. It is the handle of
     * the group if the subscription is shared, and otherwise the handle of the neighborhood.
     */
    public long handle() {
        return isShared() ? group().handle() : neighborhood().handle();
    }

    /**
     * Returns whether both subscriptions are addressed by the same deliveries. That is the case if they are in the same
     * group, or if they are not shared and have the same neighborhood.
     */
    public boolean hasSameDeliveriesAs(Subscription other) {
        return neighborhood().equals(other.neighborhood())
                && groupName().equals(other.groupName())
                && (!isShared() || topicFilter.equals(other.topicFilter));
    }

    /** Returns the interest that an edge must request to receive the publications for this subscription. */
    public Interest interest(EdgeId edge) {
        return new Interest(neighborhood(), topicFilter, groupName(), edge);
    }

    /** Returns whether the subscription must change its region when the area of its geofence moves. */
    public boolean changesRegion() {
        return constraint.hasChangingArea()
                && neighborhood().isRegion()
                && !isShared()
                && constraint.detection() == null;
    }

    /** Returns a copy that is routed by the region of the area, or by {@link Region#NOWHERE} if the area is null. */
    public Subscription routedFor(@Nullable Area area) {
        Region region = area == null ? Region.NOWHERE : Region.of(area);
        return constraint instanceof Constraint.TestedAtEdge tested
                ? with(tested.with(tested.id(), region.id()))
                : this;
    }

    /**
     * Returns the estimated memory of the subscription, in bytes. The estimate grows with the levels of the topic
     * filter, because each level is a node in the topic trees of the edge and of the router.
     */
    public long bytes() {
        return filterBytes(
                        topicFilter.levels(),
                        topicFilter.value().length() + share.value().length())
                + TEXT_WEIGHT
                        * (name().orElse("").length() + constraint.descriptor().length())
                + (isConstrained() || isShared() ? INDEX_BYTES : 0)
                + bytes(constraint.geofence())
                + (constraint.contentFilter() == null
                        ? 0
                        : (long) FILTER_CHARACTER_BYTES
                                * constraint.contentFilter().expression().length());
    }

    /** Estimates the {@link #bytes()} of a stored subscription without the cost of parsing it. */
    public static long bytes(StoredSubscription stored) {
        String filter = stored.getTopicFilter();
        String fence = stored.getGeofence();
        return filterBytes(parts(filter, '/'), filter.length())
                + TEXT_WEIGHT
                        * (stored.getNeighborhoodId().length()
                                + stored.getDescriptor().length())
                + (!stored.getNeighborhoodId().isEmpty() || SubscribedFilter.isShared(filter) ? INDEX_BYTES : 0)
                + (fence.isEmpty() ? 0 : Math.max(CIRCLE_BYTES, POSITION_BYTES * parts(fence, ',')))
                + (long) FILTER_CHARACTER_BYTES * stored.getContentFilter().length();
    }

    /** Returns the estimated memory of a geofence, in bytes; 0 for null. */
    public static long bytes(@Nullable Geofence fence) {
        return switch (fence) {
            case null -> 0;
            case StageArea stage ->
                stage.references().stream()
                        .mapToLong(each -> REFERENCE_BYTES + (long) POSITION_BYTES * each.getNumPoints())
                        .sum();
            case Polygons polygons ->
                (long) POSITION_BYTES * polygons.geometry().getNumPoints();
            case Circle _, Intersection _, Geofence.Around _, Geofence.Resolved _ -> CIRCLE_BYTES;
        };
    }

    private static long filterBytes(long levels, long characters) {
        // The first two levels also pay for the objects that every subscription has.
        return LEVEL_BYTES * Math.max(2, levels)
                + TEXT_WEIGHT * characters
                + LONG_FILTER_WEIGHT * Math.max(0, characters - LONG_FILTER);
    }

    private static long parts(String text, char separator) {
        return 1 + text.chars().filter(each -> each == separator).count();
    }
}
