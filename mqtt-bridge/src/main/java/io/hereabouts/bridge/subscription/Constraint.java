package io.hereabouts.bridge.subscription;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import java.util.Optional;

/**
 * What a subscription demands of a publication besides its topic filter. Routers select candidates by
 * {@link #neighborhood}; the edge applies {@link #matches} to each. {@link ConstraintParser} makes one from a
 * SUBSCRIBE, and {@link SubscriptionCodec} stores it. Immutable, with value equality.
 */
public sealed interface Constraint {

    /** The constraint of a plain MQTT subscription. */
    Constraint NONE = new None();

    /** A publication whose topic name matches the subscription's topic filter. */
    interface Candidate {
        /** May have to decode it. */
        Publication publication();

        /** Whether its entity is a member of the neighborhood. */
        boolean isIn(NeighborhoodId neighborhood);
    }

    /**
     * The {@code neighborhood-id} by which the client knows it. A client may have one subscription for each name on one
     * topic filter. Empty only for {@link #NONE}.
     */
    Optional<String> name();

    /** The neighborhood of the edge's interest; it contains the entities of all publications that can match. */
    NeighborhoodId neighborhood();

    /** The canonical descriptor of {@link #neighborhood}; empty for the one that contains every entity. */
    String canonicalText();

    /** The exact test. Called on the edge's thread for each delivery, and on a reader's for retained publications. */
    boolean matches(Candidate candidate);

    /** Every publication matches. */
    record None() implements Constraint {
        @Override
        public Optional<String> name() {
            return Optional.empty();
        }

        @Override
        public NeighborhoodId neighborhood() {
            return NeighborhoodId.EVERYWHERE;
        }

        @Override
        public String canonicalText() {
            return "";
        }

        @Override
        public boolean matches(Candidate candidate) {
            return true;
        }
    }

    /**
     * The entity must be a member of a neighborhood (spaPS).
     *
     * @param id the client's {@code neighborhood-id}, or the id of the neighborhood if it chose none
     */
    record Neighborhood(String id, NeighborhoodId neighborhood, String canonicalText) implements Constraint {
        @Override
        public Optional<String> name() {
            return Optional.of(id);
        }

        @Override
        public boolean matches(Candidate candidate) {
            return candidate.isIn(neighborhood);
        }
    }
}
