package io.hereabouts.security;

import io.hereabouts.model.topic.ShareName;

/**
 * A share name that is reserved by an entry of {@code groups} in a subscribe grant. Only clients with such a grant may
 * use the share name. The entry <code>team-${username}</code> reserves all share names that begin with {@code team-},
 * and allows the user {@code anna} only {@code team-anna}. Immutable.
 *
 * @param prefix the share name, or its text before <code>${username}</code>
 * @param perUser whether the user name follows the prefix
 */
record ReservedGroup(String prefix, boolean perUser) {

    private static final String USER = "${username}";

    /**
     * Parses a share name, which may end in <code>${username}</code>.
     *
     * @throws IllegalArgumentException if the text has any other form
     */
    static ReservedGroup parse(String text) {
        boolean perUser = text.endsWith(USER);
        String prefix = perUser ? text.substring(0, text.length() - USER.length()) : text;
        if (text.isEmpty() || prefix.contains("${")) {
            throw new IllegalArgumentException("has '" + text + "', expected a share name, which may end in " + USER);
        }
        return new ReservedGroup(new ShareName(prefix).value(), perUser);
    }

    boolean reserves(String shareName) {
        return perUser ? shareName.startsWith(prefix) : shareName.equals(prefix);
    }

    boolean allows(Identity identity, String shareName) {
        return perUser
                ? identity.user()
                        .filter(user -> shareName.equals(prefix + user))
                        .isPresent()
                : reserves(shareName);
    }
}
