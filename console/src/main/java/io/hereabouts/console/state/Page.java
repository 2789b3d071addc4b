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
 * A part of the answer to a query.
 *
 * @param matches in the order of their ids, or nearest first
 * @param next the position after which the next page begins; null on the last page
 */
public record Page(List<Match> matches, @Nullable Cursor next) {

    /** An entity that a query has found. Immutable. */
    public static final class Match {

        private final StateRow entity;
        private final OptionalDouble metres;

        Match(StateRow entity, OptionalDouble metres) {
            this.entity = entity;
            this.metres = metres;
        }

        /** The entity id. */
        public String id() {
            return entity.id();
        }

        /** The geodesic distance from the origin of the query, if the query has one. */
        public OptionalDouble metres() {
            return metres;
        }

        /** The last fix, or else the geometry in the world model; empty without either. */
        public Geometry geometry() {
            return entity.geometry();
        }

        /** When the entity was last heard, in milliseconds since 1970-01-01T00:00Z. */
        public long lastHeard() {
            return entity.lastHeard();
        }

        /** Decodes the payloads, and returns the Feature that {@code /api/state} sends. */
        public ObjectNode feature() {
            return StateFeatures.of(entity, metres);
        }

        StateRow entity() {
            return entity;
        }
    }

    /**
     * A position in the order of an answer. Unlike an offset, it stays valid while entities come and go.
     *
     * @param metres the distance from the origin; 0 if the query has no origin
     */
    public record Cursor(double metres, String id) {

        static final Cursor START = new Cursor(0, "");

        /** @throws IllegalArgumentException if the text is not from {@link #toString} */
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

        /** A token that needs no escaping in a URL. */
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
