package io.hereabouts.security;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.text.Template;
import java.util.List;
import java.util.Optional;

/**
 * An {@link EntityPattern} as it is written in the security file, before its variables are filled in. A {@code *} in
 * the value of a variable is not a wildcard.
 */
record EntityPatternForm(Template template, boolean prefix) {

    /**
     * Parses a pattern such as {@code bus-7} or <code>${username}/*</code>.
     *
     * @throws IllegalArgumentException if the pattern is empty, has an unknown variable, ends in {@code /#}, or has no
     *     {@code /} between a variable and {@code *}
     */
    static EntityPatternForm parse(String written) {
        EntityPattern pattern = EntityPattern.parse(written);
        if (pattern.prefix() && written.lastIndexOf('}') > written.lastIndexOf('/')) {
            throw new IllegalArgumentException(
                    "has no '/' between a variable and '*', so it would also match longer names of other clients");
        }
        if (written.endsWith("/#")) {
            throw new IllegalArgumentException("ends in '#', which is a wildcard only in topic filters; use '*'");
        }
        return new EntityPatternForm(GrantVariables.parse(pattern.text()), pattern.prefix());
    }

    /** Returns the patterns with a client's values, without those for which a value is missing or unsafe. */
    static List<EntityPattern> fill(List<EntityPatternForm> forms, Identity identity) {
        return forms.stream()
                .flatMap(form ->
                        GrantVariables.fill(form.template, identity)
                                .map(text -> new EntityPattern(text, form.prefix))
                                .stream())
                .toList();
    }

    /**
     * Returns the only user name with which this pattern could match an id; empty if there is none. The caller has to
     * test whether it does match. The pattern must contain <code>${username}</code>, and no other variable.
     */
    Optional<String> onlyValueFor(String id) {
        String variable = "${username}";
        int begin = template.toString().indexOf(variable);
        if (begin >= id.length()) {
            return Optional.empty();
        }
        // A value has no slash, so the text up to the next slash determines its length.
        String written = upToSlash(template.toString(), begin);
        String given = upToSlash(id, begin);
        int literal = written.replace(variable, "").length();
        int occurrences = (written.length() - literal) / variable.length();
        int length = (given.length() - literal) / occurrences;
        return length > 0 ? Optional.of(given.substring(0, length)) : Optional.empty();
    }

    private static String upToSlash(String text, int begin) {
        int slash = text.indexOf('/', begin);
        return text.substring(begin, slash < 0 ? text.length() : slash);
    }
}
