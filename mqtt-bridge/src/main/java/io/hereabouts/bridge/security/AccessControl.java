package io.hereabouts.bridge.security;

import io.hereabouts.bridge.config.SecuritySettings;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients and gives them their ACLs, according to the security file. The file is reloaded periodically.
 * While a changed file is invalid, the previous rules stay in force. Thread-safe.
 */
public final class AccessControl implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private final SecuritySettings settings;
    private final WatchedFile<Policy> file;
    private final AuthenticationExecutor executor = new AuthenticationExecutor();
    private final LoginRateLimiter failures = new LoginRateLimiter();

    /** Has two threads, so that tokens expire on time while keys are being fetched. */
    private final ScheduledExecutorService timer =
            Executors.newScheduledThreadPool(2, DaemonThreads.named("hereabouts-access-timer"));

    private final InstantSource clock;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong version = new AtomicLong();
    private volatile Set<String> tokenKeys = Set.of();

    private AccessControl(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<String> counter) {
        this.settings = settings;
        this.clock = clock;
        Path directory = settings.file().toAbsolutePath().getParent();
        var format = new SecurityFile(descriptors, new TokenFile(directory == null ? Path.of("/") : directory, clock));
        this.file = new WatchedFile<>("security.file", settings.file(), settings.reload(), format, counter);
        file.onChange(this::notifyListeners);
        // The keys must be known before the wills of restored sessions are authorized.
        checkTokenKeys();
        long millis = settings.reload().toMillis();
        var unused = timer.scheduleWithFixedDelay(this::checkTokenKeys, millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Notices that the keys behind {@code jwks-url} have changed, although no file has. */
    private void checkTokenKeys() {
        try {
            Set<String> before = tokenKeys;
            tokenKeys = file.content()
                    .tokens()
                    .filter(rules -> rules.file().isEmpty())
                    .map(TokenRules::refreshKeys)
                    .orElse(Set.of());
            if (!tokenKeys.equals(before)) {
                notifyListeners();
            }
        } catch (RuntimeException e) {
            // An exception that escaped would cancel the periodic check.
            LOG.error("Failed to check the keys of jwks-url", e);
        }
    }

    private synchronized void notifyListeners() {
        version.incrementAndGet();
        listeners.forEach(Runnable::run);
    }

    /**
     * Reads the security file, and begins to check it for changes.
     *
     * @param counter receives the outcome of each reload: {@code applied} or {@code refused}
     * @throws IllegalStateException if the file is invalid; the message lists all problems
     */
    public static AccessControl open(
            SecuritySettings settings, DescriptorParser descriptors, InstantSource clock, Consumer<String> counter) {
        return new AccessControl(settings, descriptors, clock, counter);
    }

    /** Whether the common name of a client certificate counts as its user name. */
    public boolean userFromCertificate() {
        return settings.userFromCertificate();
    }

    /** Whether logins from this IP address are refused at present, because too many of them have failed. */
    public boolean isRateLimited(String address) {
        return failures.isLimited(address, clock.millis());
    }

    /**
     * Checks credentials on another thread.
     *
     * @param address the client's IP address
     * @return false if too many checks are pending; {@code callback} is not called then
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

    /**
     * A number that grows whenever a changed file or changed token keys have come into force. A result of
     * {@link #aclOfRoles} may be cached as long as the number that was read before it stays the same.
     */
    public long version() {
        return version.get();
    }

    /** The current ACL of a client that was admitted earlier; empty if it would not be admitted any more. */
    public Optional<Acl> reauthorize(Admission admission) {
        return Authentication.authorize(file.content(), admission);
    }

    /**
     * Whether the user of a session still has the ACL under which the session began. A new password or key does not
     * matter here: the client can resume its session with new credentials.
     */
    public boolean hasSameAcl(Admission admission, String aclDigest) {
        return aclOfRoles(admission)
                .filter(acl -> acl.digest(admission.user()).equals(aclDigest))
                .isPresent();
    }

    /**
     * Returns the ACL that the roles of a session's user give at present; empty if the user has been removed. Unlike
     * {@link #reauthorize}, this method does not check whether the password or the token key is still valid.
     */
    public Optional<Acl> aclOfRoles(Admission admission) {
        Policy policy = file.content();
        return policy.roleNames(admission).map(roles -> policy.acl(admission.identity(), roles));
    }

    /**
     * False if a grant reserves the subscription's share name, and the client has no such grant for the topic filter.
     * Reservations are not part of the {@link Acl}, so that adding one ends no session of a rightful member.
     */
    public boolean mayJoinGroup(Admission admission, Subscription subscription) {
        return !subscription.isShared()
                || file.content().mayJoinGroup(admission, subscription.baseShareName(), subscription.topicFilter());
    }

    /**
     * Whether a client may learn what the world model says about a neighborhood: its size, its members, and why it
     * cannot be resolved. That needs {@code read-world} or a subscribe grant that names the neighborhood, because the
     * sizes of invented neighborhoods reveal where entities are.
     */
    public boolean mayInspect(Admission admission, NeighborhoodId neighborhood) {
        return file.content().mayInspect(admission, neighborhood);
    }

    /**
     * False if a stage of the constraint's neighborhood has a filter, and the client may not
     * {@linkplain #mayInspect inspect} that neighborhood. Which messages arrive under an invented filter reveals the
     * properties of entities. This is not part of the {@link Acl}, so that granting {@code read-world} ends no session.
     */
    public boolean mayUseStageFilters(Admission admission, Constraint constraint) {
        return !NeighborhoodDescriptor.hasFilter(constraint.descriptor())
                || mayInspect(admission, constraint.described());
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

    /** The neighborhoods that are named in grants to publish. */
    public Set<NeighborhoodDescriptor> authorizedNeighborhoods() {
        return file.content().neighborhoods();
    }

    /** Whether publishing depends on the categories of entities. */
    public boolean usesCategories() {
        return file.content().usesCategories();
    }

    /** Adds a listener, which is called after a changed file or changed token keys have come into force. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /** Schedules a task for the given time. The task runs at once if that time has passed. */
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
