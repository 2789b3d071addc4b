package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Template;

/**
 * Matches one entity id, or all entity ids with a common prefix. Immutable.
 *
 * @param text the id or the prefix
 * @param prefix whether {@code text} is a prefix
 */
record EntityPattern(String text, boolean prefix) {

    boolean matches(EntityId entity) {
        return prefix ? entity.value().startsWith(text) : entity.value().equals(text);
    }

    /**
     * A pattern as the security file has it, before its variables are filled in: an id, or a prefix followed by {@code
     * *}. A {@code *} in the value of a variable is no wildcard.
     */
    record Form(Template template, boolean prefix) {

        /** @throws IllegalArgumentException if the pattern is invalid */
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
