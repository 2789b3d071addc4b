package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Template;

/**
 * Ids of entities: one, or all that begin alike. Immutable.
 *
 * @param text the id, or its beginning
 * @param prefix whether more may follow
 */
record EntityPattern(String text, boolean prefix) {

    boolean matches(EntityId entity) {
        return prefix ? entity.value().startsWith(text) : entity.value().equals(text);
    }

    /**
     * A pattern as it is written: an id, or the beginning of one and {@code *}. The value of a variable is never a
     * wildcard.
     */
    record Form(Template template, boolean prefix) {

        /** @throws IllegalArgumentException saying what is wrong */
        static Form parse(String written) {
            boolean prefix = written.endsWith("*");
            String text = prefix ? written.substring(0, written.length() - 1) : written;
            if (prefix && text.endsWith("}")) {
                throw new IllegalArgumentException(
                        "has '*' after a variable, which goes for everybody whose name begins with this one; put '/'"
                                + " between them");
            }
            if (written.isEmpty()) {
                throw new IllegalArgumentException("is empty, expected an id or a beginning and '*'");
            }
            return new Form(GrantVariables.parse(text), prefix);
        }
    }
}
