package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.expression.ContentFilter;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The conditions of a query, all of which an entity has to meet. For one thread.
 *
 * @param members the sorted entities of a neighborhood; null for any entity
 * @param prefix what ids begin with
 * @param inside a geofence of a collection, which the tracker has seen the entity enter and not exit
 * @param heardSince the earliest time at which an entity was last heard, in milliseconds since 1970-01-01T00:00Z
 * @param filter has to be true for one of the entity's last payloads
 */
record Selection(
        List<SearchArea> areas,
        @Nullable List<EntityId> members,
        String prefix,
        @Nullable Category category,
        @Nullable EntityId inside,
        long heardSince,
        @Nullable Filter filter) {

    static final Selection ALL = new Selection(List.of(), null, "", null, null, Long.MIN_VALUE, null);

    /** The charge for the cheap conditions; the budget of a query is a deadline, so it need not be exact. */
    private static final int STEPS_PER_TEST = 10;

    /**
     * A content filter over the last payloads. The state has no user properties, so the variable {@code properties}
     * has the properties of the entity in the world model.
     *
     * @param seesProperties false if the caller may not read the world model; that variable is then empty
     */
    record Filter(ContentFilter expression, boolean seesProperties) {

        private static final ByteBuffer NO_PAYLOAD = ByteBuffer.allocate(0);

        boolean passes(StateRow entity) {
            PhysicalEntity physical = entity.physical();
            List<UserProperty> properties = physical == null || !seesProperties
                    ? List.of()
                    : physical.properties().values().entrySet().stream()
                            .map(each -> new UserProperty(each.getKey(), each.getValue()))
                            .toList();
            List<StatePayload> payloads = entity.payloads()
                    .read()
                    .filter(all -> !all.isEmpty())
                    .orElseGet(() -> List.of(new StatePayload("", 0L, null)));
            return payloads.stream()
                    .map(each -> new ContentFilter.Input(
                            each.getTopic(),
                            entity.id(),
                            properties,
                            Objects.requireNonNullElse(each.getPayload(), NO_PAYLOAD)))
                    .anyMatch(input -> input.test(expression) == ContentFilter.Verdict.TRUE);
        }
    }

    /** False only if no entity inside this box, in degrees, is selected. */
    boolean mayMeet(Envelope box) {
        return areas.stream().allMatch(area -> area.mayMeet(box));
    }

    /** @throws TooComplexException if the budget is exceeded */
    boolean contains(StateRow entity, WorkBudget budget) {
        budget.spend(STEPS_PER_TEST);
        PhysicalEntity physical = entity.physical();
        return entity.lastHeard() >= heardSince
                && entity.id().startsWith(prefix)
                && (category == null || (physical != null && physical.isA(category)))
                && (inside == null
                        || entity.geofences().stream()
                                .anyMatch(each -> each.geofence().equals(inside.value())))
                && (members == null || Collections.binarySearch(members, EntityId.of(entity.id())) >= 0)
                && areas.stream().allMatch(area -> area.contains(entity, budget))
                && (filter == null || filter.passes(entity));
    }
}
