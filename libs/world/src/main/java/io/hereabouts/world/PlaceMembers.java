package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.world.UnresolvableException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The members of each place of an aggregate, which are one neighborhood for each place. Immutable. */
public final class PlaceMembers {

    /** The limit on the places of an aggregate, each of which has a retained result. */
    public static final int MAX_PLACES = 50_000;

    /** The limit on the places of one member, because each of its messages is written to Kafka once for each. */
    private static final int MAX_PLACES_OF_MEMBER = 500;

    private static final Duration MAX_TIME = Duration.ofMinutes(1);
    private static final int SAMPLE = 100;

    /** @param problem why the place has no members; null if it was resolved */
    private record Place(
            Footprint footprint,
            List<EntityId> members,
            @Nullable String problem) {}

    private final Map<String, Place> places;
    private final Set<String> placeIds;
    private final Map<String, List<String>> placesByMember = new HashMap<>();
    private final int size;

    private PlaceMembers(Map<String, Place> places) throws UnresolvableException {
        this.places = places;
        this.placeIds = Set.copyOf(places.keySet());
        this.size = places.values().stream()
                .mapToInt(place -> 1 + place.members.size())
                .sum();
        for (String place : placeIds.stream().sorted().toList()) {
            for (EntityId member : membersOf(place)) {
                List<String> ofMember = placesByMember.computeIfAbsent(member.value(), first -> new ArrayList<>(1));
                ofMember.add(place);
                if (ofMember.size() > MAX_PLACES_OF_MEMBER) {
                    throw UnresolvableException.exceeds(
                            Reason.TOO_MANY_ENTITIES,
                            member + " is a member of more than " + MAX_PLACES_OF_MEMBER + " places");
                }
            }
        }
    }

    /**
     * Resolves the members of each place, or only of the places that changes have affected.
     *
     * @param members a descriptor in whose references <code>{id}</code> stands for the place
     * @param before the result for the same descriptor before the changes; null to resolve all places
     * @param maxSize the limit on {@link #size}
     * @throws UnresolvableException if a limit is exceeded
     */
    public static PlaceMembers resolve(
            WorldModel world,
            List<EntityId> places,
            NeighborhoodDescriptor members,
            @Nullable PlaceMembers before,
            List<WorldChange> changes,
            int maxSize)
            throws UnresolvableException, WorldUnavailableException {
        checkCount(places.size());
        long deadline = System.nanoTime() + MAX_TIME.toNanos();
        Map<String, Place> all = new HashMap<>();
        long size = 0;
        for (EntityId id : places) {
            Place place = before == null ? null : before.places.get(id.value());
            if (place == null || changes.stream().anyMatch(place.footprint::isTouchedBy)) {
                place = resolvePlace(world, id, members);
            }
            all.put(id.value(), place);
            size += 1 + place.members.size();
            checkLimits(size, maxSize, System.nanoTime() - deadline > 0);
        }
        return new PlaceMembers(all);
    }

    /**
     * Estimates the {@link #size} from a sample of the places.
     *
     * @throws UnresolvableException if {@link #resolve} would probably exceed a limit
     */
    public static int estimate(WorldModel world, List<EntityId> places, NeighborhoodDescriptor members, int maxSize)
            throws UnresolvableException, WorldUnavailableException {
        checkCount(places.size());
        int count = Math.min(SAMPLE, places.size());
        double factor = places.size() / (double) Math.max(1, count);
        // The extra second allows for a cold start, which must not be extrapolated.
        long deadline = System.nanoTime() + (long) (MAX_TIME.toNanos() / Math.max(factor, 6)) + 1_000_000_000;
        Map<EntityId, Integer> placesOfMember = new HashMap<>();
        long size = 0;
        for (int index : IntStream.range(0, count).map(i -> (int) (i * factor)).toArray()) {
            List<EntityId> found = resolvePlace(world, places.get(index), members).members;
            found.forEach(member -> placesOfMember.merge(member, 1, Integer::sum));
            size += 1 + found.size();
            checkLimits(Math.round(size * factor), maxSize, System.nanoTime() - deadline > 0);
        }
        int most = placesOfMember.values().stream().reduce(0, Math::max);
        if (most > SAMPLE / 10 && most * factor > MAX_PLACES_OF_MEMBER) {
            throw UnresolvableException.exceeds(
                    Reason.TOO_MANY_ENTITIES, "an entity is a member of more than " + MAX_PLACES_OF_MEMBER + " places");
        }
        return (int) Math.round(size * factor);
    }

    /** Throws if an aggregate cannot have so many places. */
    public static void checkCount(int places) throws UnresolvableException {
        if (places > MAX_PLACES) {
            throw UnresolvableException.exceeds(
                    Reason.TOO_MANY_ENTITIES, "has " + places + " places, the limit is " + MAX_PLACES);
        }
    }

    private static void checkLimits(long size, int maxSize, boolean isOverdue) throws UnresolvableException {
        if (size > maxSize) {
            throw UnresolvableException.exceeds(
                    Reason.TOO_MANY_ENTITIES,
                    "the places and their members are more than " + maxSize + " (neighborhood.max-entities)");
        }
        if (isOverdue) {
            throw UnresolvableException.exceeds(
                    Reason.TOO_SLOW, "resolving the members of all places takes too long; select fewer places");
        }
    }

    private static Place resolvePlace(WorldModel world, EntityId place, NeighborhoodDescriptor members)
            throws UnresolvableException, WorldUnavailableException {
        NeighborhoodDescriptor descriptor = members;
        try {
            descriptor = members.replaceInReferences(id -> id.replace("{id}", place.value()));
            Resolution resolution = world.resolve(descriptor);
            return new Place(resolution.footprint(), resolution.selected(), null);
        } catch (UnresolvableException | IllegalArgumentException e) {
            if (e instanceof UnresolvableException failure && failure.isCostly()) {
                throw failure;
            }
            return new Place(Footprint.unknown(descriptor), List.of(), place + ": " + e.getMessage());
        }
    }

    public Set<String> places() {
        return placeIds;
    }

    /** Returns the sorted members of a place; none if it is not a place of this aggregate. */
    public List<EntityId> membersOf(String place) {
        Place found = places.get(place);
        return found == null ? List.of() : found.members;
    }

    /** Returns the sorted places of which an entity is a member. The caller must not change the list. */
    public List<String> placesOf(String entity) {
        return placesByMember.getOrDefault(entity, List.of());
    }

    /** Returns the number of places, plus the sum of their numbers of members. */
    public int size() {
        return size;
    }

    /** Returns whether a change may affect the members of a place. */
    public boolean isTouchedBy(WorldChange change) {
        return places.values().stream().anyMatch(place -> place.footprint.isTouchedBy(change));
    }

    /** Two memberships are equal if they have the same places with the same members. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other == this
                || (other instanceof PlaceMembers that
                        && placeIds.equals(that.placeIds)
                        && placesByMember.equals(that.placesByMember));
    }

    @Override
    public int hashCode() {
        return size;
    }

    /** Returns a description of what is probably a mistake in the rule, or an empty string. */
    public String warning() {
        return places.values().stream()
                .flatMap(place -> Stream.ofNullable(place.problem))
                .sorted()
                .findFirst()
                .map(problem -> "cannot resolve the members of " + problem)
                .orElse(placesByMember.isEmpty() ? "has no members in any place yet" : "");
    }
}
