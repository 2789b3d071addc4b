package io.hereabouts.model.entity;

/**
 * Matches one entity id, or all entity ids with a common prefix. Immutable.
 *
 * @param text the id or the prefix
 * @param prefix whether {@code text} is a prefix
 */
public record EntityPattern(String text, boolean prefix) {

    /**
     * Parses an id such as {@code bus/7}, or a prefix followed by {@code *}.
     *
     * @throws IllegalArgumentException if the pattern is empty
     */
    public static EntityPattern parse(String written) {
        if (written.isEmpty()) {
            throw new IllegalArgumentException("is empty, expected an id, or a prefix followed by '*'");
        }
        boolean prefix = written.endsWith("*");
        return new EntityPattern(prefix ? written.substring(0, written.length() - 1) : written, prefix);
    }

    public boolean matches(EntityId entity) {
        return matches(entity.value());
    }

    public boolean matches(String entity) {
        return prefix ? entity.startsWith(text) : entity.equals(text);
    }

    @Override
    public String toString() {
        return prefix ? text + "*" : text;
    }
}
