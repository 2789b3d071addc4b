package io.hereabouts.security;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.model.text.Sha256;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * Remembers salted digests of right and wrong passwords, so that a slow hash is computed only once for each. Every key
 * depends on the hash from the file, so no entry applies after a password has been changed or revoked. Thread-safe.
 */
final class PasswordCache {

    /** Keeps one hash on an overloaded machine from delaying all later refusals by seconds. */
    private static final long MAX_HASH_NANOS = 150_000_000;

    private final String salt = UUID.randomUUID().toString();

    /** The digest of the right password, by the fingerprint of its slow hash. An entry takes about 250 bytes. */
    private final Cache<String, String> verified =
            Caffeine.newBuilder().maximumSize(100_000).build();

    private final Cache<String, Boolean> wrong =
            Caffeine.newBuilder().maximumSize(10_000).build();
    private volatile long lastHashNanos;

    /** Returns whether the password matches, or empty if only computing a slow hash can tell. */
    Optional<Boolean> matchesQuickly(String user, PasswordHash hash, byte[] password) {
        if (!hash.isSlow()) {
            return Optional.of(hash.matches(password));
        }
        String right = verified.getIfPresent(hash.fingerprint());
        if (right != null) {
            return Optional.of(right.equals(digest(hash.fingerprint(), password)));
        }
        return wrong.getIfPresent(digest(hash.fingerprint() + ":" + user, password)) == null
                ? Optional.empty()
                : Optional.of(false);
    }

    /** Returns whether the password matches, and computes a slow hash if necessary. */
    boolean matches(String user, PasswordHash hash, byte[] password) {
        return matchesQuickly(user, hash, password).orElseGet(() -> {
            long start = System.nanoTime();
            boolean matches = hash.matches(password);
            lastHashNanos = Math.min(System.nanoTime() - start, MAX_HASH_NANOS);
            if (matches) {
                verified.put(hash.fingerprint(), digest(hash.fingerprint(), password));
            }
            return matches;
        });
    }

    /**
     * Remembers a wrong password, and returns whether it is new.
     *
     * @param hash empty for an unknown user
     */
    boolean addWrong(String user, Optional<PasswordHash> hash, byte[] password) {
        String key = digest(hash.map(PasswordHash::fingerprint).orElse("") + ":" + user, password);
        return wrong.asMap().put(key, true) == null;
    }

    /** Returns how long the last slow hash took, but at most 150 ms; 0 before the first. */
    long lastHashNanos() {
        return lastHashNanos;
    }

    private String digest(String scope, byte[] password) {
        return Sha256.shortHex(salt + scope + ":" + HexFormat.of().formatHex(password));
    }
}
