package io.hereabouts.cli.launcher;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.cluster.expansion.PartitionExpansion;
import io.hereabouts.cluster.state.Positions;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.RecorderConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStatus;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.runtime.release.ReleasesTopic;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Problems;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.tracker.TrackerConfig;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.postgis.PostgisConnection;
import io.hereabouts.world.postgis.PostgisWorld;
import io.hereabouts.world.writing.WorldTarget;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The configurations of all components, derived from the user's settings. All invalid settings are reported together.
 *
 * @param kafka the address of Kafka and the settings for its clients
 */
public record Wiring(
        KafkaConnection kafka,
        TopicCatalogue topics,
        ResolverConfig resolver,
        ResolutionLimits resolution,
        PostgisConnection postgis,
        RouterConfig router,
        TrackerConfig tracker,
        RecorderConfig recorder,
        StackSettings settings) {

    /** A placeholder id, with which the edge's settings are validated before the real id has been read or generated. */
    private static final EdgeId UNNAMED = EdgeId.of("unnamed");

    private static final Duration POSITIONS_TIMEOUT = Duration.ofSeconds(30);

    /** Returns the positions of moving entities for one command, which must close them. */
    public RecentPositions positions() {
        return new RecentPositions(
                Positions.following(
                        kafka, topics, "hereabouts-positions", resolver.positionMaxAge(), new SimpleMeterRegistry()),
                POSITIONS_TIMEOUT);
    }

    /**
     * Builds the configurations from the settings alone, for the Kafka that they name, or else for the embedded Kafka
     * on this machine. To use the partitions or the retention of the Kafka topics, continue with {@link #with}.
     */
    public static Wiring of(StackSettings settings) throws InvalidSettingsException {
        return of(settings, Settings.kafka(settings), Settings.topics(settings));
    }

    /** Returns the same configurations for the Kafka topics that {@link ExistingTopics} has found. */
    public Wiring with(TopicCatalogue existing) throws InvalidSettingsException {
        return of(settings, kafka, existing);
    }

    /** Returns the same configurations with the session timeout of {@link SessionTimeout#forFailover}. */
    Wiring forFailover() throws InvalidSettingsException, InterruptedException {
        return of(settings, SessionTimeout.forFailover(kafka), topics);
    }

    static Wiring of(StackSettings settings, KafkaConnection kafka, TopicCatalogue topics)
            throws InvalidSettingsException {
        Problems problems = new Problems();
        ResolverConfig resolver = problems.collect(() -> ResolverConfig.withDefaults(kafka, topics)
                .withThreads(settings.resolver().threads())
                .withLinger(settings.neighborhood().linger())
                .withStuckAfter(settings.neighborhood().maxTime().plusSeconds(30))
                .withPositionMaxAge(Settings.positionMaxAge(settings))
                .withEdgeExpiry(settings.edge().expiry()));
        ResolutionLimits resolution = problems.collect(() -> new ResolutionLimits(
                settings.neighborhood().maxEntities(), settings.neighborhood().maxTime()));
        PostgisConnection postgis =
                problems.collect(() -> postgis(settings.world().postgis()));
        RouterConfig router = problems.collect(() -> router(settings.router(), kafka, topics));
        TrackerConfig tracker = problems.collect(() -> TrackerConfig.of(settings, kafka, topics));
        RecorderConfig recorder = problems.collect(() -> RecorderConfig.of(settings, kafka, topics));
        problems.collect(
                () -> EdgeConfig.of(settings.edge().id().map(EdgeId::of).orElse(UNNAMED), settings, kafka, topics));
        problems.collect(() -> Settings.opsAddress(settings));
        problems.throwIfAny();
        return new Wiring(kafka, topics, resolver, resolution, postgis, router, tracker, recorder, settings);
    }

    public ReleasesTopic releases() {
        return new ReleasesTopic(kafka, topics);
    }

    public EdgeConfig edge(EdgeId id) throws InvalidSettingsException {
        return EdgeConfig.of(id, settings, kafka, topics);
    }

    /**
     * Opens the selected world model for changes. The caller must close the target.
     *
     * @throws IllegalStateException if the system uses another world model
     */
    public WorldTarget worldTarget() throws WorldUnavailableException {
        if (settings.world().kind() == StackSettings.Kind.MEMORY) {
            WorldIdentity.MEMORY.register(this);
            return WorldTarget.toKafka(kafka, topics);
        }
        PostgisWorld world = PostgisWorld.open(postgis, resolution);
        try {
            WorldIdentity.of(world).register(this);
            return WorldTarget.toPostgis(world, kafka, topics);
        } catch (WorldUnavailableException | RuntimeException e) {
            world.close();
            throw e;
        }
    }

    /** Returns the history, which is in PostGIS if the world model is. The caller must close it. */
    public HistoryDatabase history() {
        return settings.world().kind() == StackSettings.Kind.POSTGIS
                ? HistoryDatabase.postgis(postgis)
                : HistoryDatabase.embedded(settings.data().resolve("history"));
    }

    /** Returns a new {@link PartitionExpansion} with these arguments, which the caller must close. */
    public PartitionExpansion expansion(Set<String> ignoredEdges, Duration timeout, Consumer<String> progress) {
        return new PartitionExpansion(kafka, topics, router.edgeTimeout(), ignoredEdges, timeout, progress);
    }

    /** Returns a new monitor, which the caller must close. */
    public RulesMonitor rulesMonitor() {
        return new RulesMonitor(kafka, topics, router.edgeTimeout());
    }

    /**
     * Stores a document of rules directly in Kafka, and returns when all running edges and trackers use it. This is for
     * the demo, benchmarks and tests. Users change the rules through the console, which also checks their cost.
     *
     * @throws IllegalStateException if the document is invalid, or if a process does not use it within two minutes
     */
    public void applyRules(String text) throws InterruptedException {
        try (RulesStore store = new RulesStore(kafka, topics);
                RulesMonitor monitor = rulesMonitor()) {
            RuleSet.parse(text, tracker.descriptors());
            long version = store.set(text, "").number();
            List<RulesStatus.Follower> behind = monitor.await(version, Duration.ofMinutes(2));
            if (!behind.isEmpty()) {
                throw new IllegalStateException("Version " + version + " of the rules is not in use: " + behind);
            }
        } catch (InvalidDocumentException e) {
            throw new IllegalStateException("The rules are invalid: " + e.getMessage(), e);
        }
    }

    private static PostgisConnection postgis(StackSettings.Postgis settings) throws InvalidSettingsException {
        return PostgisConnection.of(settings.url(), settings.user(), Settings.password(settings))
                .withConnections(settings.connections());
    }

    private static RouterConfig router(StackSettings.Router settings, KafkaConnection kafka, TopicCatalogue topics) {
        return RouterConfig.builder(kafka, topics)
                .threads(settings.threads())
                .commitInterval(settings.commitInterval())
                .sessionTimeout(settings.sessionTimeout().orElse(SessionTimeout.of(kafka)))
                .edgeTimeout(settings.edgeTimeout())
                .build();
    }
}
