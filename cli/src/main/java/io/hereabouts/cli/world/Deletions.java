package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.model.entity.EntityId;
import java.util.Set;
import java.util.stream.Collectors;

/** The preview and the confirmation of a deletion of entities. Stateless. */
final class Deletions {

    private static final int SHOWN = 10;

    private Deletions() {}

    /**
     * Returns a colon and the first ten ids, such as {@code ": a, b"}, to append to a message. Returns an empty string
     * if there are no ids.
     */
    static String firstOf(Set<EntityId> ids) {
        return (ids.isEmpty() ? "" : ": ")
                + ids.stream().limit(SHOWN).map(EntityId::value).collect(Collectors.joining(", "))
                + (ids.size() > SHOWN ? ", …" : "");
    }

    static String question(Set<EntityId> ids) {
        return "delete " + Plural.entities(ids.size()) + "?";
    }
}
