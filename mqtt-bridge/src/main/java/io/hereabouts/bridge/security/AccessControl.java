package io.hereabouts.bridge.security;

import io.hereabouts.bridge.config.SecuritySettings;
import io.hereabouts.bridge.security.SecurityFile.BadSecurityFileException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides who may connect, and what they may do then, by the security file. The file is checked for changes at
 * intervals; while a new one is invalid, the old rules stay in force. Thread-safe.
 */
public final class AccessControl implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    /** What becomes of a security file that has changed. */
    public enum Reload {
        APPLIED,
        REFUSED
    }

    private final SecuritySettings settings;
    private final SecurityFile reader;
    private final Consumer<Reload> counter;
    private final AuthenticationExecutor executor = new AuthenticationExecutor();
    private final LoginRateLimiter failures = new LoginRateLimiter();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "hereabouts-access-timer");
        thread.setDaemon(true);
        return thread;
    });
    private final InstantSource clock;
    /** The bytes of the file when it last came into force. */
    private byte[] seen;

    /** Those of the key file that it names; none if it names none. */
    private byte[] seenKeys;

    private String lastProblem = "";

    private volatile Policy policy;

    private AccessControl(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<Reload> counter) {
        this.settings = settings;
        this.clock = clock;
        Path directory = settings.file().toAbsolutePath().getParent();
        this.reader = new SecurityFile(descriptors, new TokenFile(directory == null ? Path.of("/") : directory, clock));
        this.counter = counter;
        try {
            byte[] file = Files.readAllBytes(settings.file());
            this.policy = reader.parse(new String(file, StandardCharsets.UTF_8));
            this.seen = file;
            this.seenKeys = keys(policy);
        } catch (IOException e) {
            throw new IllegalStateException("security.file is '" + settings.file() + "', which cannot be read", e);
        } catch (BadSecurityFileException e) {
            throw new IllegalStateException("security.file " + settings.file() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Reads the security file, and begins to check it for changes.
     *
     * @param counter called when a changed file was applied or refused
     * @throws IllegalStateException with everything that is wrong with it
     */
    public static AccessControl open(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<Reload> counter) {
        AccessControl access = new AccessControl(settings, descriptors, clock, counter);
        long millis = settings.reload().toMillis();
        var unused =
                access.timer.scheduleWithFixedDelay(access::reloadIfChanged, millis, millis, TimeUnit.MILLISECONDS);
        return access;
    }

    /** Whether the common name of a client certificate counts as its user name. */
    public boolean userFromCertificate() {
        return settings.userFromCertificate();
    }

    /** Whether too many wrong credentials have come from this address for more to be checked now. */
    public boolean isRateLimited(String address) {
        return failures.isLimited(address, clock.millis());
    }

    /**
     * Checks credentials on another thread.
     *
     * @param address where they come from
     * @return false if too many are being checked; {@code callback} is not called then
     */
    public boolean check(Credentials credentials, String address, Consumer<AuthenticationResult> callback) {
        return executor.submit(address, () -> {
            AuthenticationResult outcome;
            try {
                outcome = Authentication.check(policy, credentials);
            } catch (RuntimeException e) {
                LOG.error("Failed to check the credentials of client {}", Audit.quoted(credentials.client()), e);
                outcome = new AuthenticationResult.Denied(
                        "bug", ReasonCode.UNSPECIFIED_ERROR, "internal error", e.toString());
            }
            if (outcome instanceof AuthenticationResult.Denied denied
                    && denied.code() == ReasonCode.BAD_USER_NAME_OR_PASSWORD) {
                failures.failed(address, clock.millis());
            }
            callback.accept(outcome);
        });
    }

    /** The current ACL of a client that was admitted earlier; empty if it would not be admitted any more. */
    public Optional<Acl> reauthorize(Admission admission) {
        return Authentication.authorize(policy, admission);
    }

    /** Whether a client id belongs to its user as long as the session lasts. */
    public boolean isSameUserOnly() {
        return policy.sameUser();
    }

    /** The neighborhoods whose entities the file lets somebody publish about. */
    public Set<NeighborhoodDescriptor> authorizedNeighborhoods() {
        return policy.neighborhoods();
    }

    /** Whether publishing depends on the categories of entities. */
    public boolean usesCategories() {
        return policy.usesCategories();
    }

    /** Adds a listener, which is called after a changed file has come into force. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /** Runs a task once, at this time. */
    public ScheduledFuture<?> at(Instant when, Runnable task) {
        long millis = Math.max(0, Duration.between(clock.instant(), when).toMillis());
        return timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    private void reloadIfChanged() {
        try {
            byte[] file = Files.readAllBytes(settings.file());
            // a file that has changed may name other keys, and those that it named may be gone
            if (Arrays.equals(file, seen) && Arrays.equals(keys(policy), seenKeys)) {
                lastProblem = "";
                return;
            }
            Policy next = reader.parse(new String(file, StandardCharsets.UTF_8));
            seenKeys = keys(next);
            seen = file;
            policy = next;
            lastProblem = "";
            LOG.info("Reloaded security.file {}", settings.file());
            counter.accept(Reload.APPLIED);
            listeners.forEach(Runnable::run);
        } catch (IOException e) {
            refuseReload("cannot be read: " + e.getMessage());
        } catch (BadSecurityFileException e) {
            refuseReload(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Failed to reload security.file {}", settings.file(), e);
            counter.accept(Reload.REFUSED);
        }
    }

    private void refuseReload(String why) {
        if (!why.equals(lastProblem)) {
            lastProblem = why;
            LOG.error("security.file {} is not used, what it said before holds: {}", settings.file(), why);
            counter.accept(Reload.REFUSED);
        }
    }

    /** The key file that the policy names; nothing if it names none. */
    private static byte[] keys(Policy policy) throws IOException {
        Optional<Path> file = policy.tokens().flatMap(TokenRules::file);
        return file.isPresent() ? Files.readAllBytes(file.get()) : new byte[0];
    }

    @Override
    public void close() {
        timer.shutdownNow();
        executor.close();
    }
}
