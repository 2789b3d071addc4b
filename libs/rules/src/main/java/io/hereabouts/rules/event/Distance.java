package io.hereabouts.rules.event;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.expression.EntityNumber;
import java.util.regex.Pattern;

/** The distance by which the geofences of a collection extend beyond the geometries of their entities. Immutable. */
public sealed interface Distance {

    /** Returns the distance for an entity in meters, from 0 to 999,999,999; NaN if the entity has no valid distance. */
    double metersFor(PhysicalEntity entity);

    /** The same distance for all geofences. */
    record Fixed(double meters) implements Distance {

        /** Matches a number, also with a mistake such as a sign or a unit. */
        private static final Pattern MEANT_AS_NUMBER = Pattern.compile("[-+]?[\\d.,]+ ?[a-zA-Z]*");

        @Override
        public double metersFor(PhysicalEntity entity) {
            return meters;
        }
    }

    /** A distance that is computed from the id and the properties of each entity. */
    record Computed(EntityNumber expression) implements Distance {

        @Override
        public double metersFor(PhysicalEntity entity) {
            double meters =
                    expression.evaluate(entity.id().value(), entity.properties().values());
            return meters >= 0 && meters <= RuleKeys.MAX_NUMBER ? meters : Double.NaN;
        }
    }

    /**
     * Parses a number of meters, or a CEL expression.
     *
     * @throws IllegalArgumentException if the text is neither
     */
    static Distance parse(String text) {
        return Fixed.MEANT_AS_NUMBER.matcher(text).matches()
                ? new Fixed(RuleKeys.number(text, 0, "meters"))
                : new Computed(EntityNumber.compile(text));
    }
}
