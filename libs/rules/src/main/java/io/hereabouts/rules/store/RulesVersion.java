package io.hereabouts.rules.store;

/**
 * One stored version of the document of rules. Immutable.
 *
 * @param number counts the versions from 1
 * @param text the document as its author wrote it. It may be invalid for a process with other limits or another release.
 * @param user the user who has stored the version; empty for an anonymous user
 * @param storedAt the log append time, in epoch milliseconds
 */
public record RulesVersion(long number, String text, String user, long storedAt) {

    /** The version 0, which stands for a system that has never been given any rules. */
    public static final RulesVersion NONE = new RulesVersion(0, "", "", 0);
}
