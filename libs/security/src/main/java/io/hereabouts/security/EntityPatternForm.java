package io.hereabouts.security;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.text.Template;
import java.util.List;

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
}
