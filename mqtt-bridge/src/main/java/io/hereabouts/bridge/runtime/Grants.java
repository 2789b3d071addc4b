package io.hereabouts.bridge.runtime;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.security.ConstraintFacts;

/** What a session may learn under the current security file. Grants also apply while the client is offline. */
public interface Grants {

    Grants NONE = always(false);

    /** Allows everything; for an edge without a security file. */
    Grants ALL = always(true);

    /** Returns whether the client may learn the size and the members of a neighborhood, and the resolver's hints. */
    boolean mayInspect(NeighborhoodId neighborhood);

    /** Returns whether the client's subscriptions to a neighborhood may follow its moving references. */
    boolean mayFollowReferences(NeighborhoodId neighborhood);

    /** Returns whether the client may read this topic name through a subscription with this selection. */
    boolean mayRead(String topic, ConstraintFacts selection);

    private static Grants always(boolean allowed) {
        return new Grants() {
            @Override
            public boolean mayInspect(NeighborhoodId neighborhood) {
                return allowed;
            }

            @Override
            public boolean mayFollowReferences(NeighborhoodId neighborhood) {
                return allowed;
            }

            @Override
            public boolean mayRead(String topic, ConstraintFacts selection) {
                return allowed;
            }
        };
    }
}
