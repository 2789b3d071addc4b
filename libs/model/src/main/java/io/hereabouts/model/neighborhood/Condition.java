package io.hereabouts.model.neighborhood;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A Boolean expression over spatial relations between one candidate and one reference. Immutable. */
public sealed interface Condition {

    <R> R accept(Visitor<R> visitor);

    /** The default condition, for a stage without {@code where}. */
    Condition INTERSECTS = new Related(Relation.INTERSECTS, 0, null);

    /**
     * A condition that tests one spatial relation.
     *
     * @param distance the distance in meters for {@link Relation#DWITHIN}; otherwise 0
     * @param pattern the DE-9IM pattern for {@link Relation#RELATE}, nine characters from {@code T F * 0 1 2};
     *     otherwise null
     */
    record Related(
            Relation relation, double distance, @Nullable String pattern) implements Condition {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.related(this);
        }
    }

    record And(List<Condition> all) implements Condition {
        public And {
            all = List.copyOf(all);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.and(this);
        }
    }

    record Or(List<Condition> any) implements Condition {
        public Or {
            any = List.copyOf(any);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.or(this);
        }
    }

    record Not(Condition negated) implements Condition {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.not(this);
        }
    }

    interface Visitor<R> {
        R related(Related related);

        R and(And and);

        R or(Or or);

        R not(Not not);
    }
}
