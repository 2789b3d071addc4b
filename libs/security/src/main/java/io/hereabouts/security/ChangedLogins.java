package io.hereabouts.security;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableListMultimap;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The logins that an invalid version of the security file has removed or changed. They are refused until the file is
 * valid, so that a mistake does not hide a revocation. An invalid version may not even be YAML, so this class compares
 * the words that follow each key in the two versions, without comments, quotes and brackets. Immutable.
 *
 * @param valid the words of the version that is in effect, by their key, such as {@code alice:}
 * @param invalid the words of the invalid version
 */
record ChangedLogins(ImmutableListMultimap<String, String> valid, ImmutableListMultimap<String, String> invalid) {

    static final ChangedLogins NONE = new ChangedLogins(ImmutableListMultimap.of(), ImmutableListMultimap.of());

    /** The keys within the entry of a user. Their words count for that entry. */
    private static final Set<String> INNER_KEYS = Set.of("password:", "roles:", "location:");

    private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#.*");
    private static final Pattern COLON = Pattern.compile(" ?:");
    private static final CharMatcher QUOTES = CharMatcher.anyOf("'\"");
    private static final Splitter WORDS =
            Splitter.on(CharMatcher.whitespace().or(CharMatcher.anyOf("{}[],"))).omitEmptyStrings();

    static ChangedLogins between(String valid, String invalid) {
        return new ChangedLogins(wordsByKey(valid), wordsByKey(invalid));
    }

    private static ImmutableListMultimap<String, String> wordsByKey(String text) {
        ImmutableListMultimap.Builder<String, String> byKey = ImmutableListMultimap.builder();
        String key = "";
        for (String word : words(COMMENT.matcher(text).replaceAll(""))) {
            if (!INNER_KEYS.contains(word)) {
                key = word.endsWith(":") ? word : key;
                byKey.put(key, word);
            }
        }
        return byKey.build();
    }

    private static List<String> words(String text) {
        return WORDS.splitToList(COLON.matcher(QUOTES.removeFrom(text)).replaceAll(": "));
    }

    /** Returns whether the invalid version lacks or has changed the entry by which the policy admits a client. */
    boolean include(Admission admission, Policy policy) {
        if (valid.isEmpty()) {
            return false;
        }
        String name = admission.user().orElse("");
        boolean isListed = policy.users().containsKey(name);
        return switch (admission.proof()) {
            case Admission.Anonymous _ -> hasChanged("anonymous");
            case Admission.ByToken _ -> hasChanged("jwt");
            // The name is compared even if it is not listed, because adding it to the users revokes a certificate.
            case Admission.ByCertificate _ -> hasChanged(name) || (!isListed && hasChanged("certificates"));
            case Admission.ByPassword _ -> hasChanged(name) || (!isListed && lacksPasswordFileOf(name, policy));
        };
    }

    private boolean hasChanged(String name) {
        String key = words(name + ":").getLast();
        return !valid.get(key).equals(invalid.get(key));
    }

    private boolean lacksPasswordFileOf(String user, Policy policy) {
        return policy.passwordFiles().stream()
                .filter(file -> file.version().passwords().has(user))
                .map(file -> String.valueOf(file.path().getFileName()))
                .anyMatch(name -> countPaths(invalid, name) < countPaths(valid, name));
    }

    private static long countPaths(ImmutableListMultimap<String, String> version, String fileName) {
        return version.get("path:").stream()
                .filter(path -> ("/" + path).endsWith("/" + fileName))
                .count();
    }
}
