package io.hereabouts.tracker.alarm;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.LateFixes;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.time.Uptime;
import io.hereabouts.tracker.world.WorldEntities;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where one entity is, for its alarms and aggregates: at its latest live fix, or else at its geometry in the world
 * model, as on the console's map. Replayed messages have a position of their own. Times are epoch milliseconds. Not
 * thread-safe.
 */
public record Whereabouts(
        String entity, CollectionRules rules, WorldEntities world, Trip live, LateFixes late, ReplayedTrips replayed) {

    /** Stands for the place of the only alarm of a rule without {@code collection}. */
    private static final CollectionVisit NO_GEOFENCE = new CollectionVisit(OpenAlarms.NONE, 0L, 0L, Map.of());

    /**
     * The place of the entity at one time, as one alarm rule sees it.
     *
     * @param fix null if the location is unknown
     * @param visits the visits for each of which the rule has an alarm; null if they are unknown, and if the rule does
     *     not depend on a place
     */
    record Place(@Nullable StateFix fix, @Nullable List<CollectionVisit> visits) {

        static final Place UNKNOWN = new Place(null, null);

        /** Returns whether the entity is known to be where the rule does not apply. */
        boolean isElsewhere() {
            return visits != null && visits.isEmpty();
        }
    }

    /**
     * What a rule needs for the test of one alarm.
     *
     * @param properties all properties of the visited geofence; none if the rule has no collection
     * @param mayRaise false if the test can only end the alarm, because the entity is not known to be there
     */
    record Scope(CollectionVisit visit, Map<String, String> properties, boolean mayRaise) {

        static final List<Scope> WITHOUT_GEOFENCE = List.of(new Scope(NO_GEOFENCE, Map.of(), /* mayRaise= */ true));
    }

    /**
     * Returns a scope for each alarm that a rule has at a place: at most one or, if the rule has a collection, one for
     * each visit.
     *
     * @param visitedBy the time after which a visit must not have begun
     * @param appendedAt the time at which the entity must still be at a moving geofence
     */
    List<Scope> scopesOf(AlarmRule rule, Place place, long visitedBy, long appendedAt) {
        String collection = rule.collection();
        if (collection == null) {
            boolean applies = rule.outside() == null || (place.visits != null && !place.isElsewhere());
            return applies ? Scope.WITHOUT_GEOFENCE : List.of();
        }
        List<Scope> scopes = new ArrayList<>();
        for (CollectionVisit visit : Objects.requireNonNullElse(place.visits, List.<CollectionVisit>of())) {
            Map<String, String> properties = rules.propertiesOf(collection, visit.getGeofence());
            if (properties != null && visit.getSince() <= visitedBy) {
                boolean mayRaise = live.isAt(collection, visit.getGeofence(), appendedAt, Uptime.NONE);
                scopes.add(new Scope(visit, properties, mayRaise));
            }
        }
        return scopes;
    }

    /** Returns whether a message is the newest on its topic name, but late fixes can still change its position. */
    boolean awaitsPosition(AlarmRule rule, AlarmTopics topics) {
        return isOutsideFixed(rule) && topics.isNewest() && late.awaitsFixesAt(topics.time());
    }

    /** Returns whether a rule applies outside a resolved collection of fixed geofences. */
    boolean isOutsideFixed(AlarmRule rule) {
        return rule.outside() != null && rules.collections().containsKey(rule.outside());
    }

    /** Returns the fix of a message; null if it has none. */
    public static @Nullable StateFix fixOf(Report report) {
        return report.fix() == null ? null : GeofenceVisits.stateAfter(null, report.fix());
    }

    /** Returns the ids of the fixed geofences that contain a fix, or else the entity. Hysteresis does not count. */
    public List<String> geofencesAround(String collection, @Nullable StateFix fix) {
        return Objects.requireNonNullElse(
                        visitsAt(collection, fix == null ? inWorld() : fix), List.<CollectionVisit>of())
                .stream()
                .map(CollectionVisit::getGeofence)
                .sorted()
                .toList();
    }

    /** Returns the properties of the entity in the world model. */
    public Map<String, String> properties() {
        return world.propertiesOf(entity);
    }

    /** Returns the present place. The rule is null if it has been removed. */
    Place now(@Nullable AlarmRule rule) {
        return placeOf(rule, live.fix(), live.tracks(), isFixed());
    }

    /** Returns the place at the time of a late message, which has the given fix or none. */
    Place earlier(AlarmRule rule, long time, @Nullable StateFix fix) {
        String collection = collectionOf(rule);
        // The gaps do not store the visits to moving geofences.
        boolean isKnown = collection != null && rules.collections().containsKey(collection);
        if (isKnown && rule.outside() != null && !late.knowsVisitsAt(time)) {
            return fix == null ? Place.UNKNOWN : placeOf(rule, fix, List.of(), /* isFixed= */ false);
        }
        return isKnown ? placeOf(rule, fix, late.tracksAt(time), isFixed()) : new Place(fix, null);
    }

    /** Returns the place at the time of a replayed message, which has the given fix or none. */
    Place replayedAt(@Nullable AlarmRule rule, long time, @Nullable StateFix fix) {
        ReplayedTrip trip = replayed.tripAt(time);
        boolean isFixed = isFixed() && replayed.newest() == null;
        // A trip knows the visits only at its end.
        return trip != null && trip.getFix().getTime() <= time
                ? placeOf(rule, trip.getFix(), trip.getTracks(), isFixed)
                : placeOf(rule, fix, null, isFixed);
    }

    private Place placeOf(
            @Nullable AlarmRule rule, @Nullable StateFix fix, @Nullable List<CollectionTrack> tracks, boolean isFixed) {
        String collection = rule == null ? null : collectionOf(rule);
        if (rule == null || collection == null) {
            return new Place(fix, null);
        }
        StateFix position = isFixed ? inWorld() : fix;
        if (isFixed && position == null) {
            return new Place(null, List.of());
        }
        List<CollectionVisit> visits =
                isFixed ? visitsAt(collection, position) : tracks == null ? null : visitsTo(collection, tracks);
        if (rule.outside() == null || visits == null) {
            return new Place(position, visits);
        }
        if (visits.isEmpty()
                && rules.moving().rules().stream().noneMatch(each -> each.name().equals(collection))) {
            // The entity is also inside if the collection's topic filter does not match its fixes.
            visits = visitsAt(collection, position == null ? lastFixIn(tracks) : position);
        }
        return new Place(position, visits == null ? null : visits.isEmpty() ? List.of(NO_GEOFENCE) : List.of());
    }

    private static @Nullable StateFix lastFixIn(@Nullable List<CollectionTrack> tracks) {
        return Stream.ofNullable(tracks)
                .flatMap(List::stream)
                .map(CollectionTrack::getFix)
                .max(Comparator.comparingLong(StateFix::getTime))
                .orElse(null);
    }

    private static @Nullable String collectionOf(AlarmRule rule) {
        return rule.outside() == null ? rule.collection() : rule.outside();
    }

    /** Returns whether the entity has never reported a live location. */
    boolean isFixed() {
        return live.fix() == null;
    }

    private @Nullable StateFix inWorld() {
        Location at = world.locationOf(entity);
        return at == null ? null : new StateFix(at.lon(), at.lat(), 0f, 0L);
    }

    private @Nullable List<CollectionVisit> visitsAt(String collection, @Nullable StateFix position) {
        return position == null ? null : rules.visitsAt(collection, new Location(position.getLon(), position.getLat()));
    }

    private static List<CollectionVisit> visitsTo(String collection, List<CollectionTrack> tracks) {
        for (CollectionTrack track : tracks) {
            if (track.getCollection().equals(collection)) {
                return track.getVisits();
            }
        }
        return List.of();
    }
}
