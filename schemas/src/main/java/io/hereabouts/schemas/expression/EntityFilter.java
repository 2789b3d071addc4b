package io.hereabouts.schemas.expression;

import dev.cel.common.types.SimpleType;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A stage filter: a Boolean {@link EntityExpression}, such as {@code properties.tier == 'gold'}. */
public final class EntityFilter extends EntityExpression {

    private static final Language LANGUAGE = language(SimpleType.BOOL);

    private EntityFilter(String expression) {
        super(LANGUAGE, expression);
    }

    /**
     * Compiles an expression, which takes about a millisecond.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static EntityFilter compile(String expression) {
        return new EntityFilter(expression);
    }

    /**
     * Returns whether an entity passes the filter. Returns false if the evaluation fails, for example because a
     * property is missing. The evaluation also fails if it reads {@code properties}, and the entity has more than 8,192
     * properties or more than 65,536 characters in them.
     */
    public boolean test(String id, Map<String, String> properties) {
        return valueFor(id, properties) instanceof Boolean holds && holds;
    }

    public Set<String> propertiesRead() {
        return compiled.keysRead("properties");
    }

    /** Returns the string literals that the filter compares with {@code ==}. Takes about a millisecond. */
    public List<String> comparedStrings() {
        return LANGUAGE.comparedStrings(expression());
    }

    /** Estimates the maximum CPU time of {@link #test} for this entity, in nanoseconds. */
    public long worstCaseNanos(String id, Map<String, String> properties) {
        return compiled.worstCaseNanos((int) Math.min(Language.MAX_SIZE, Math.max(id.length(), size(properties))));
    }
}
