package io.hereabouts.world;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A worked example in docs/guides/neighborhoods.md. It consists of a heading, a JSON block with the descriptor, a
 * picture that is named after the descriptor's file, and a line such as "The result is `a`, `b`." that lists the
 * expected entities.
 */
record DocumentedExample(String name, String json, List<String> means) {

    private static final Pattern JSON = Pattern.compile("```json\n(.*?)```", Pattern.DOTALL);
    private static final Pattern PICTURE = Pattern.compile("]\\(\\.\\./images/neighborhoods/([a-z-]+)\\.svg\\)");
    private static final Pattern MEANS =
            Pattern.compile("^The result is (.*?)\\.$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");

    /** Returns an example for each section of the page that has the picture of a neighborhood. */
    static List<DocumentedExample> of(String page) {
        List<DocumentedExample> examples = new ArrayList<>();
        for (String section : page.split("\n#+ ", -1)) {
            if (PICTURE.matcher(section).find()) {
                List<String> means = QUOTED.matcher(only(MEANS, section))
                        .results()
                        .map(match -> match.group(1))
                        .toList();
                examples.add(new DocumentedExample(only(PICTURE, section), only(JSON, section), means));
            }
        }
        return examples;
    }

    private static String only(Pattern pattern, String section) {
        Matcher matcher = pattern.matcher(section);
        if (!matcher.find()) {
            throw new IllegalArgumentException("no " + pattern + " in: " + section);
        }
        return matcher.group(1);
    }

    @Override
    public String toString() {
        return name;
    }
}
