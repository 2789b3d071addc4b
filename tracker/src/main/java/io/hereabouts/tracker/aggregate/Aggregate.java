package io.hereabouts.tracker.aggregate;

import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.world.PlaceMembers;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An aggregate with its places. Immutable, except for the failures of its expressions.
 *
 * @param membership the members of each place; null if they are the entities inside the geofences of a collection
 */
public record Aggregate(
        MemberValues values, Set<String> places, @Nullable PlaceMembers membership) {

    public AggregateRule rule() {
        return values.rule();
    }
}
