package io.hereabouts.bridge.security;

import io.hereabouts.bridge.config.SecuritySettings;
import io.hereabouts.bridge.config.WatchedFile;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.ops.DaemonThreads;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

    private final SecuritySettings settings;
    private final WatchedFile<Policy> file;
    private final AuthenticationExecutor executor = new AuthenticationExecutor();
    private final LoginRateLimiter failures = new LoginRateLimiter();
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-access-timer"));
    private final InstantSource clock;

    private AccessControl(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<String> counter) {
        this.settings = settings;
        this.clock = clock;
        Path directory = settings.file().toAbsolutePath().getParent();
        var format = new SecurityFile(descriptors, new TokenFile(directory == null ? Path.of("/") : directory, clock));
        this.file = new WatchedFile<>("security.file", settings.file(), settings.reload(), format, counter);
    }

    /**
     * Reads the security file, and begins to check it for changes.
     *
     * @param counter called when a changed file was applied or refused
     * @throws IllegalStateException with everything that is wrong with it
     */
    public static AccessControl open(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<String> counter) {
        return new AccessControl(settings, descriptors, clock, counter);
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
                outcome = Authentication.check(file.content(), credentials);
            } catch (RuntimeException e) {
                LOG.error("Failed to check the credentials of client {}", Audit.quoted(credentials.client()), e);
                outcome = new AuthenticationResult.Denied(
                        "bug", ReasonCode.UNSPECIFIED_ERROR, "internal error", e.toString());
            }
            if (outcome instanceof AuthenticationResult.Denied denied
                    && denied.code() == ReasonCode.BAD_USER_NAME_OR_PASSWORD) {
                countFailure(address);
            }
            callback.accept(outcome);
        });
    }

    /** The current ACL of a client that was admitted earlier; empty if it would not be admitted any more. */
    public Optional<Acl> reauthorize(Admission admission) {
        return Authentication.authorize(file.content(), admission);
    }

    List<Role> roles(Admission admission) {
        return Authentication.definedRoles(file.content(), admission);
    }

    boolean acceptsTokens() {
        return file.content().tokens().isPresent();
    }

    /** Checks a token on the calling thread, so that it does not queue behind passwords. */
    AuthenticationResult checkNow(Credentials token) {
        return Authentication.check(file.content(), token);
    }

    long millis() {
        return clock.millis();
    }

    void countFailure(String address) {
        failures.failed(address, clock.millis());
    }

    /** Whether a client id belongs to its user as long as the session lasts. */
    public boolean isSameUserOnly() {
        return file.content().sameUser();
    }

    /** The neighborhoods whose entities the file lets somebody publish about. */
    public Set<NeighborhoodDescriptor> authorizedNeighborhoods() {
        return file.content().neighborhoods();
    }

    /** Whether publishing depends on the categories of entities. */
    public boolean usesCategories() {
        return file.content().usesCategories();
    }

    /** Adds a listener, which is called after a changed file has come into force. */
    public void onChange(Runnable listener) {
        file.onChange(listener);
    }

    /** Runs a task once, at this time. */
    public ScheduledFuture<?> at(Instant when, Runnable task) {
        long millis = Math.max(0, Duration.between(clock.instant(), when).toMillis());
        return timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        file.close();
        timer.shutdownNow();
        executor.close();
    }
}
