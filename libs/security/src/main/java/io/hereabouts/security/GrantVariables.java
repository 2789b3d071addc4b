package io.hereabouts.security;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Template;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Fills in the variables of a grant, <code>${clientid}</code> and <code>${username}</code>. A value could widen the
 * grant if it is empty, begins with {@code $}, or contains a wildcard or a slash. Such a value is rejected, and the
 * topic filter or entity pattern then grants nothing to that client. Stateless.
 */
final class GrantVariables {

    /** A variable as it is written in a publish rule. In a grant, it would silently match nothing. */
    private static final Pattern WITHOUT_DOLLAR = Pattern.compile("(?<!\\$)\\{(clientid|username)}");

    private GrantVariables() {}

    /**
     * Parses a topic filter or an entity pattern that may contain variables.
     *
     * @throws IllegalArgumentException if the text names an unknown variable, or a variable without {@code $}
     */
    static Template parse(String text) {
        Template template = Template.parseDollar(text);
        for (String name : template.variables()) {
            if (!name.equals("clientid") && !name.equals("username")) {
                throw new IllegalArgumentException("has ${" + name + "}, expected ${clientid} or ${username}");
            }
        }
        if (WITHOUT_DOLLAR.matcher(text).find()) {
            throw new IllegalArgumentException("has a variable without '$', expected ${clientid} or ${username}");
        }
        return template;
    }

    /** Fills in the values of a client. Returns empty if a value is missing or would widen the grant. */
    static Optional<String> fill(Template template, Identity identity) {
        return template.tryFill(name -> {
            String value = name.equals("clientid")
                    ? identity.client()
                    : identity.user().orElse("");
            return isSafeValue(value) ? value : null;
        });
    }

    static boolean occurIn(NeighborhoodDescriptor neighborhood) {
        return neighborhood.canonicalText().contains("${");
    }

    /**
     * Throws an {@link IllegalArgumentException} if a neighborhood has any variable but <code>${username}</code> in a
     * reference. A client could otherwise inspect and follow any entity, by choosing its client id.
     */
    static void check(NeighborhoodDescriptor neighborhood) {
        if (occurIn(neighborhood.replaceInReferences(id -> id.replace("${username}", "x")))) {
            throw new IllegalArgumentException("has '${', expected only ${username}, and only in references");
        }
    }

    /** Fills in the references of a neighborhood. Returns empty if a value is missing, unsafe or too long. */
    static Optional<NeighborhoodDescriptor> fill(NeighborhoodDescriptor neighborhood, Identity identity) {
        try {
            return Optional.of(neighborhood.replaceInReferences(
                    id -> fill(parse(id), identity).orElseThrow(IllegalArgumentException::new)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static boolean isSafeValue(String value) {
        return !value.isEmpty()
                && value.charAt(0) != '$'
                && value.chars().noneMatch(c -> c == '+' || c == '#' || c == '/' || c == 0);
    }
}
