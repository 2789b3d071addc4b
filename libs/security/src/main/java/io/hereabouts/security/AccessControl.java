package io.hereabouts.security;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts.Feature;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
 * While a changed file is invalid, the previous rules stay in force, except for its {@link ChangedLogins}, and the
 * files that it names are still reloaded. Thread-safe.
 */
public final class AccessControl implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private final SecuritySettings settings;
    private final WatchedFile<Policy> file;
    private final LoginChecks logins;

    /**
     * Runs the expiry of tokens and the check of their keys. It has two threads, so that tokens expire on time while
     * keys are being fetched.
     */
    private final ScheduledExecutorService timer =
            Executors.newScheduledThreadPool(2, DaemonThreads.named("hereabouts-access-timer"));

    private final InstantSource clock;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong version = new AtomicLong();
    private volatile Set<String> tokenKeys = Set.of();
    private volatile Optional<String> clientIdOverlap;

    AccessControl(
            SecuritySettings settings,
            DescriptorParser descriptors,
            InstantSource clock,
            InstantSource monotonic,
            Consumer<String> counter) {
        this.settings = settings;
        this.clock = clock;
        this.file = watch(settings.file(), settings.reload(), descriptors, clock, counter);
        this.logins = new LoginChecks(file::content, monotonic);
        this.clientIdOverlap = ClientIds.findOverlap(file.content());
        file.onChange(() -> {
            notifyListeners();
            clientIdOverlap = ClientIds.findOverlap(file.content());
        });
        // The token keys are fetched now, because they are needed to authorize the wills of restored sessions.
        checkTokenKeys();
        CriticalThreads.repeat(timer, settings.reload(), this::checkTokenKeys);
    }

    private static WatchedFile<Policy> watch(
            Path file, Duration reload, DescriptorParser descriptors, InstantSource clock, Consumer<String> counter) {
        Path directory = file.toAbsolutePath().getParent();
        var format = new SecurityFile(descriptors, directory == null ? Path.of("/") : directory, clock);
        return new WatchedFile<>("security.file", file, reload, format, counter);
    }

    /**
     * Checks that a security file is valid. Does not fetch the keys of {@code jwks-url}.
     *
     * @throws IllegalStateException if the file is unreadable or invalid; the message lists all problems
     */
    public static void checkFile(Path file, Duration reload, DescriptorParser descriptors) {
        watch(file, reload, descriptors, InstantSource.system(), outcome -> {}).close();
    }

    /** Refreshes the token keys from {@code jwks-url}, and notifies the listeners if the keys have changed. */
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
            // A bad answer of the identity provider must not stop the process.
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
        return new AccessControl(settings, descriptors, clock, MONOTONIC, counter);
    }

    /** Returns why the current version of the security file, or of a file that it names, is invalid. */
    public Optional<String> refusal() {
        return file.refusal();
    }

    /** Returns whether the common name of a client certificate counts as the client's user name. */
    public boolean userFromCertificate() {
        return settings.userFromCertificate();
    }

    /**
     * Checks credentials without blocking. The future never fails, and can complete on any thread.
     *
     * @param address the client's IP address
     */
    public CompletableFuture<AuthenticationResult> check(Credentials credentials, String address) {
        return check(credentials, address, /* mayBeGuess= */ true);
    }

    CompletableFuture<AuthenticationResult> check(Credentials credentials, String address, boolean mayBeGuess) {
        return logins.check(credentials, address, mayBeGuess);
    }

    /**
     * Returns a number that grows whenever a changed security file or changed token keys take effect. To cache a result
     * of {@link #aclOfRoles}, read this number first, and discard the result when the number has changed.
     */
    public long version() {
        return version.get();
    }

    /**
     * Returns the current ACL of a client that was authenticated earlier. Returns empty if the security file no longer
     * accepts the client's credentials, or no longer gives it a role.
     */
    public Optional<Acl> reauthorize(Admission admission) {
        return Authentication.authorize(file.content(), admission);
    }

    /**
     * Returns the ACL that results from the current roles of a session's user; empty if the user has been removed.
     * Unlike {@link #reauthorize}, this method does not check whether the password or the token key is still valid.
     */
    public Optional<Acl> aclOfRoles(Admission admission) {
        Policy policy = file.content();
        return policy.roleNames(admission).map(roles -> policy.acl(admission.identity(), roles));
    }

    /**
     * Returns whether a client may use the share name of a subscription. If any grant reserves that share name, the
     * client needs such a grant for the subscription's topic filter.
     */
    public boolean mayJoinGroup(Admission admission, Subscription subscription) {
        return !subscription.isShared()
                || file.content().mayJoinGroup(admission, subscription.baseShareName(), subscription.topicFilter());
    }

    /**
     * Returns whether a client may learn the size and the members of a neighborhood, and why it cannot be resolved. The
     * client needs the permission {@code read-world}, or a subscribe grant that names the neighborhood. Otherwise a
     * client could find out where entities are, by defining neighborhoods and looking at their sizes.
     */
    public boolean mayInspect(Admission admission, NeighborhoodId neighborhood) {
        return file.content().mayInspect(admission, neighborhood);
    }

    /**
     * Returns whether a client's subscription to a neighborhood may follow the neighborhood's moving references. The
     * client needs {@code read-state} for all entities, or a subscribe grant that names the neighborhood.
     */
    public boolean mayFollowReferences(Admission admission, NeighborhoodId neighborhood) {
        return file.content().readableState(admission).isAll() || file.content().names(admission, neighborhood);
    }

    /** Returns the entities for which a client has the permission {@code read-state}. */
    public EntityScope readableState(Admission admission) {
        return file.content().readableState(admission);
    }

    /**
     * Returns the part of a constraint for which a client lacks a permission, as in "a stage's filter needs
     * read-world"; empty if it lacks none. The messages that pass a stage filter reveal the properties of their
     * entities, and those near a moving entity reveal its position.
     *
     * @param readable the client's {@link #readableState}, which a caller that checks each message should cache
     */
    public Optional<String> missingPermission(Admission admission, EntityScope readable, ConstraintFacts selection) {
        NeighborhoodId neighborhood = selection.neighborhood();
        if (neighborhood != null && selection.has(Feature.STAGE_FILTER) && !mayInspect(admission, neighborhood)) {
            return Optional.of("a stage's filter needs read-world, or a grant that names the neighborhood");
        }
        EntityId followed = selection.around();
        if (followed != null && !readable.contains(followed.value())) {
            return Optional.of("a geofence around an entity needs read-state for that entity");
        }
        return neighborhood != null
                        && selection.has(Feature.MOVING_REFERENCE)
                        && !readable.isAll()
                        && !file.content().names(admission, neighborhood)
                ? Optional.of(
                        "a moving reference needs read-state for all entities, or a grant that names the neighborhood")
                : Optional.empty();
    }

    /** Returns the rate limit that results from the current roles of a client. */
    public RateLimit rateLimit(Admission admission) {
        return file.content().rateLimit(admission);
    }

    List<Role> roles(Admission admission) {
        return Authentication.definedRoles(file.content(), admission);
    }

    boolean acceptsTokens() {
        return file.content().tokens().isPresent();
    }

    /** Checks a token on the calling thread, so that the check does not queue behind forged tokens. */
    AuthenticationResult checkNow(Credentials token) {
        return Authentication.check(file.content(), token);
    }

    /** Returns whether the current roles of a client allow its client id. */
    public boolean mayUseClientId(Admission admission) {
        return file.content().mayUseClientId(admission);
    }

    /** Describes two users who may use the same client id, and so can lock each other out; empty if there are none. */
    public Optional<String> clientIdOverlap() {
        return clientIdOverlap;
    }

    /** Returns whether a client id is reserved for its user while the session lasts ({@code takeover: same-user}). */
    public boolean isSameUserOnly() {
        return file.content().sameUser();
    }

    /** Returns the neighborhoods that are named in publish grants. */
    public Set<NeighborhoodDescriptor> authorizedNeighborhoods() {
        return file.content().neighborhoods();
    }

    /** Returns whether any publish grant depends on the categories of entities. */
    public boolean usesCategories() {
        return file.content().usesCategories();
    }

    /** Adds a listener that is called after a changed security file or changed token keys have taken effect. */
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
        logins.close();
    }
}
