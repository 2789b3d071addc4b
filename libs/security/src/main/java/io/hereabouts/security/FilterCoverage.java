package io.hereabouts.security;

import io.hereabouts.model.topic.TopicFilter;

/** Decides level by level whether one topic filter matches everything that another one matches. Stateless. */
final class FilterCoverage {

    private FilterCoverage() {}

    /** Returns whether {@code granted} is certain to match every topic name that {@code requested} matches. */
    static boolean covers(TopicFilter granted, TopicFilter requested) {
        String[] want = requested.value().split("/", -1);
        String[] have = granted.value().split("/", -1);
        if (want[0].startsWith("$") && (have[0].equals("#") || have[0].equals("+"))) {
            return false;
        }
        for (int i = 0; i < have.length; i++) {
            if (have[i].equals("#")) {
                return true;
            }
            // A requested "#" needs a granted "#". For example, "a/+" does not cover "a/#", which also matches "a" and
            // "a/b/c".
            if (i >= want.length || want[i].equals("#")) {
                return false;
            }
            if (!have[i].equals("+") && !have[i].equals(want[i])) {
                return false;
            }
        }
        return want.length == have.length;
    }
}
