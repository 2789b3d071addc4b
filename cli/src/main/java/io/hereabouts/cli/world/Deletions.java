package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.model.entity.EntityId;
import java.util.Set;
import java.util.stream.Collectors;

/** Shows entities that are about to be deleted, and asks. No state. */
final class Deletions {

    private static final int SHOWN = 10;

    private Deletions() {}

    /** The end of a sentence about these entities: a colon and the first ids, or nothing if there are none. */
    static String firstOf(Set<EntityId> ids) {
        return (ids.isEmpty() ? "" : ": ")
                + ids.stream().limit(SHOWN).map(EntityId::value).collect(Collectors.joining(", "))
                + (ids.size() > SHOWN ? ", …" : "");
    }

    /** Asks at the terminal; false without one. */
    static boolean isConfirmed(Set<EntityId> ids) {
        return Terminal.find()
                .map(terminal -> terminal.confirms("delete " + Plural.entities(ids.size()) + "?"))
                .orElse(false);
    }
}
