package io.hereabouts.edgeapi.security;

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
     * An entity pattern as it is written in the security file, before its variables are filled in: an id, or a prefix
     * followed by {@code *}. A {@code *} in the value of a variable is not a wildcard.
     */
    record Form(Template template, boolean prefix) {

        /**
         * Parses a pattern such as {@code bus-7} or <code>${username}/*</code>.
         *
         * @throws IllegalArgumentException if the pattern is empty, has an unknown variable, or has {@code *} directly
         *     after a variable
         */
        static Form parse(String written) {
            boolean prefix = written.endsWith("*");
            String text = prefix ? written.substring(0, written.length() - 1) : written;
            if (prefix && text.endsWith("}")) {
                throw new IllegalArgumentException(
                        "has '*' after a variable, which would also match longer names of other clients; put '/'"
                                + " between them");
            }
            if (written.isEmpty()) {
                throw new IllegalArgumentException("is empty, expected an id, or a prefix followed by '*'");
            }
            return new Form(GrantVariables.parse(text), prefix);
        }
    }
}
