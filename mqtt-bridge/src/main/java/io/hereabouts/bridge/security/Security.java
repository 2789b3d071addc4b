package io.hereabouts.bridge.security;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import io.hereabouts.security.Audit;
import io.hereabouts.security.ConstraintFacts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Authorizes the publications and subscriptions of clients, and loads the data about entities that this needs. Without
 * a security file, every client may do everything. Thread-safe.
 */
public final class Security {

    private final boolean strictEntities;
    private final Optional<AccessControl> access;
    private final EntitySource entities;
    private final Audit audit;
    private final RefusalLog refusals;
    private final SharedBudget connections;

    /**
     * Creates the authorization for an ordinary edge. Blocks while it loads the entities, if they are needed.
     *
     * @throws IllegalStateException if the security file is invalid; the message lists all problems
     */
    public Security(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Interests interests,
            Supplier<Generations> generations) {
        this(
                lifecycle,
                config,
                loop,
                metrics,
                interests,
                new AuthorizedEntityCache(lifecycle.health(), config, generations));
    }

    /**
     * Creates the authorization for a field edge, which has no world model but only the members of neighborhoods.
     *
     * @param members tests whether an entity is in a neighborhood
     */
    public static Security withMembers(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Interests interests,
            BiPredicate<NeighborhoodId, EntityId> members) {
        return new Security(lifecycle, config, loop, metrics, interests, new EntitySource() {
            @Override
            public void load(BooleanSupplier needsCategories) {
                if (needsCategories.getAsBoolean()) {
                    throw new IllegalStateException(
                            "security.file grants publishing by categories, but a field edge cannot"
                                    + " look up categories; use entities or neighborhoods");
                }
            }

            @Override
            public List<Category> categories(EntityId entity) {
                return List.of();
            }

            @Override
            public boolean contains(NeighborhoodId neighborhood, EntityId entity) {
                return members.test(neighborhood, entity);
            }
        });
    }

    private Security(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Interests interests,
            EntitySource entities) {
        this.strictEntities = config.edgeSettings().strictEntities();
        this.connections = new SharedBudget(
                config.security().isPresent() ? config.listeners().maxClients() : Long.MAX_VALUE);
        this.audit = new Audit(loop.clock());
        this.refusals = new RefusalLog(audit, new Audit(loop.clock()), loop.clock(), System::nanoTime);
        var authorized = new AuthorizedInterests(interests);
        // This task withdraws the interests in the security file's neighborhoods. Resources are closed in reverse
        // order, so it runs when the file is no longer watched, and no reload can request them again.
        lifecycle.onClose(() -> authorized.hold(Set.of(), MONOTONIC.millis()));
        this.entities = entities;
        if (entities instanceof AutoCloseable readers) {
            lifecycle.own(readers);
        }
        this.access = config.security()
                .map(settings -> lifecycle.own(AccessControl.open(
                        settings, new DescriptorParser(config.descriptors()), loop.clock(), metrics::securityReload)));
        metrics.gauge(
                "hereabouts.edge.security.refused",
                () -> access.flatMap(AccessControl::refusal).isPresent() ? 1 : 0);
        entities.load(() -> access.map(AccessControl::usesCategories).orElse(false));
        access.ifPresent(file -> lifecycle.afterStart(() -> {
            Runnable follow = () -> {
                Set<NeighborhoodDescriptor> neighborhoods = file.authorizedNeighborhoods();
                loop.execute(() -> authorized.hold(neighborhoods, MONOTONIC.millis()));
                entities.follow(
                        neighborhoods.stream().map(NeighborhoodDescriptor::id).collect(Collectors.toSet()));
            };
            file.onChange(follow);
            follow.run();
        }));
    }

    /** Returns the component that authenticates clients; empty without a security file. */
    public Optional<AccessControl> access() {
        return access;
    }

    /** Returns the budget that divides {@code mqtt.max-connections} among users. The listener enforces the total. */
    public SharedBudget connections() {
        return connections;
    }

    public RefusalLog refusals() {
        return refusals;
    }

    public Audit audit() {
        return audit;
    }

    /**
     * Returns the name to record as the owner of a client id when this user connects with it. All anonymous clients
     * have the name {@code ""}. Returns empty if any user may take over a client id.
     */
    public Optional<String> owner(Optional<String> user) {
        return access.filter(AccessControl::isSameUserOnly).map(file -> user.orElse(""));
    }

    /** Returns whether the entity is in the world model. Always true if {@code edge.strict-entities} is off. */
    public boolean isKnown(EntityId entity) {
        return !strictEntities || entities.exists(entity);
    }

    /**
     * Returns whether a client may publish a message. No client may publish below {@link TopicName#NAMED}, even without
     * a security file.
     *
     * @param acl the client's ACL; empty if the client has not been authenticated
     */
    public boolean mayPublish(Optional<Acl> acl, String topic, Optional<EntityId> entity) {
        return !topic.startsWith(TopicName.NAMED)
                && (access.isEmpty() || (acl.isPresent() && acl.get().mayPublish(topic, entity, entities)));
    }

    /** Returns a test of whether the client of a will may now publish to the will's topic name about an entity. */
    public Predicate<Optional<EntityId>> grantsOf(ClientWill will) {
        StoredAdmission stored = will.admission();
        Optional<Acl> acl = stored == null
                ? Optional.empty()
                : access.flatMap(control ->
                        control.reauthorize(Admission.of(will.publication().getPublisher(), stored)));
        return entity -> mayPublish(acl, will.publication().getTopic(), entity);
    }

    /**
     * Returns whether a will may be published now. The current security file must still accept the credentials of the
     * will's client, and still allow the publication. A will that was stored without an admission is always allowed,
     * because its user is unknown.
     */
    public boolean mayPublishWill(ClientWill will) {
        StoredAdmission stored = will.admission();
        if (access.isEmpty() || stored == null) {
            return true;
        }
        Admission admission = Admission.of(will.publication().getPublisher(), stored);
        // If the ACL is unchanged, the will is not checked again, because its authorization at CONNECT still holds. A
        // new check would wrongly refuse wills while an edge starts, because the members of the neighborhoods in the
        // ACL are not loaded yet.
        return access.get()
                .reauthorize(admission)
                .filter(acl -> acl.digest(admission.user()).equals(stored.getAclDigest())
                        || acl.mayPublish(will.publication().getTopic(), will.entity(), entities))
                .isPresent();
    }

    /** Returns whether the current roles of a session's user allow a subscription. */
    public boolean maySubscribe(StoredAdmission stored, Subscription wanted) {
        Admission admission = Admission.of(wanted.client(), stored);
        return access.isEmpty()
                || access.get()
                        .aclOfRoles(admission)
                        .filter(acl -> whyForbidden(admission, acl, wanted).isEmpty())
                        .isPresent();
    }

    /** Returns why a client may not make or keep a subscription; empty if it may. Needs a security file. */
    public Optional<String> whyForbidden(Admission admission, Acl acl, Subscription wanted) {
        boolean needsNoGrant = wanted.constraint().isSuspended()
                || (!wanted.isConstrained()
                        && !wanted.isShared()
                        && SystemTopics.isStatus(wanted.topicFilter().value()));
        return needsNoGrant
                ? Optional.empty()
                : missingGrant(admission, acl, wanted)
                        .map(details -> "not authorized to subscribe to "
                                + wanted.filter().text() + details);
    }

    private Optional<String> missingGrant(Admission admission, Acl acl, Subscription wanted) {
        AccessControl file = access.orElseThrow();
        ConstraintFacts selection = ConstraintFacts.of(wanted.constraint());
        if (!acl.maySubscribe(wanted.topicFilter(), selection)) {
            if (acl.hasSubscribeGrantOn(wanted.topicFilter(), /* geofence= */ false)) {
                return Optional.of(describe(wanted.constraint(), selection.neighborhood() != null));
            }
            String hint = TrackerTopics.mayMatchPublished(wanted.topicFilter().value())
                    ? " (a grant of '#' does not include events and aggregates)"
                    : "";
            return Optional.of(": no grant covers the whole topic filter" + hint);
        }
        if (!file.mayJoinGroup(admission, wanted)) {
            return Optional.of(": the share name is reserved");
        }
        if (UplinkProtocol.isFieldEdge(wanted.client())
                && wanted.neighborhood().hasMembers()
                && !file.mayInspect(admission, wanted.neighborhood())) {
            return Optional.of(": a field edge needs read-world, or a grant that names the neighborhood");
        }
        return file.missingPermission(admission, file.readableState(admission), selection)
                .map(missing -> ": " + missing);
    }

    private static String describe(Constraint constraint, boolean hasNeighborhood) {
        return (hasNeighborhood ? " in this neighborhood" : "")
                + (hasNeighborhood || constraint.geofence() != null ? "" : " without a neighborhood")
                + (constraint.moving() == null ? "" : " with a moving stage")
                + (constraint.geofence() == null ? "" : " with a geofence")
                + (constraint.testsFixesOutside()
                        ? " with events that have a content filter, a max-speed or a wide hysteresis"
                        : "");
    }
}
