package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.entity.EntityId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * One page of the result of a query of the latest state.
 *
 * @param matches sorted by id, or by distance if the query has an origin
 * @param next the position after which the next page begins; null on the last page
 */
public record StatePage(List<Match> matches, @Nullable Cursor next) {

    /** An entity that a query has found. Immutable. */
    public static final class Match {

        private final StateRow entity;
        private final OptionalDouble metres;

        Match(StateRow entity, OptionalDouble metres) {
            this.entity = entity;
            this.metres = metres;
        }

        public String id() {
            return entity.id();
        }

        /**
         * Returns the geodesic distance in meters from the origin of the query, or empty if the query has no origin.
         */
        public OptionalDouble metres() {
            return metres;
        }

        /**
         * Returns the entity's last fix, or else its geometry in the world model. The geometry is empty if neither
         * exists.
         */
        public Geometry geometry() {
            return entity.geometry();
        }

        /** Returns the time of the entity's fix, or else of its newest payload, in epoch milliseconds. */
        public long eventTime() {
            return entity.eventTime();
        }

        /**
         * Decodes the payloads, and returns the Feature that {@code /api/state} sends.
         *
         * @param hasNames whether the reader may see the names in the world model
         */
        public ObjectNode feature(boolean hasNames) {
            return StateFeatures.of(entity, metres, hasNames);
        }

        StateRow entity() {
            return entity;
        }
    }

    /**
     * A position in the sort order of a query's result. Unlike an offset, it stays valid when entities are added or
     * removed.
     *
     * @param metres the distance from the origin; 0 if the query has no origin
     */
    public record Cursor(double metres, String id) {

        static final Cursor START = new Cursor(0, "");

        /**
         * Parses a token that {@link #toString} has created.
         *
         * @throws IllegalArgumentException if the text is not such a token
         */
        static Cursor parse(String text) {
            try {
                ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
                return new Cursor(
                        bytes.getDouble(),
                        EntityId.of(StandardCharsets.UTF_8.decode(bytes).toString())
                                .value());
            } catch (IllegalArgumentException | BufferUnderflowException e) {
                throw new IllegalArgumentException("expected the value of 'next' in the previous page", e);
            }
        }

        boolean isBefore(Cursor other) {
            return metres == other.metres ? id.compareTo(other.id) < 0 : metres < other.metres;
        }

        /** Returns this position in the result as an opaque token that needs no escaping in a URL. */
        @Override
        public String toString() {
            byte[] text = id.getBytes(StandardCharsets.UTF_8);
            return Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(ByteBuffer.allocate(Double.BYTES + text.length)
                            .putDouble(metres)
                            .put(text)
                            .array());
        }
    }
}
