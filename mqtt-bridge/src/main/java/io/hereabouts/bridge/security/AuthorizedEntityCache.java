package io.hereabouts.bridge.security;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.EdgeHealth;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.Generations;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the data about entities that authorization needs: their ids, their categories, and the members of the
 * neighborhoods that the security file names. A large world takes much memory, so each kind of data is loaded only when
 * a setting or a grant needs it. The members have their own Kafka consumer, so that new subscriptions never delay a
 * revocation. Thread-safe.
 */
final class AuthorizedEntityCache implements EntitySource, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AuthorizedEntityCache.class);

    private final EdgeHealth health;
    private final EdgeConfig config;
    private final Supplier<Generations> generations;
    private final Set<TopicFollower> followers = new HashSet<>();

    /**
     * The thread that loads entities after a change of the security file. Loading can be slow, and must not delay the
     * next reload of the file.
     */
    private final ScheduledExecutorService loader =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-access-entities"));

    private volatile @Nullable EntityReader entities;
    private volatile @Nullable MembershipCache members;
    private volatile Set<NeighborhoodId> wanted = Set.of();

    /**
     * The neighborhoods whose members the consumer reads. This is the last value of {@link #wanted} that was not empty,
     * because a consumer cannot poll without partitions.
     */
    private volatile Set<NeighborhoodId> followed = Set.of();

    private boolean closed;

    AuthorizedEntityCache(EdgeHealth health, EdgeConfig config, Supplier<Generations> generations) {
        this.health = health;
        this.config = config;
        this.generations = generations;
    }

    /**
     * Loads the entities now if a setting or a grant needs them, which blocks. Afterwards checks periodically whether a
     * changed security file needs their categories, and then loads these too.
     */
    @Override
    public void load(BooleanSupplier needsCategories) {
        loadIfNeeded(needsCategories.getAsBoolean());
        config.security().ifPresent(settings -> {
            long millis = settings.reload().toMillis();
            var _ = loader.scheduleWithFixedDelay(
                    () -> {
                        try {
                            loadIfNeeded(needsCategories.getAsBoolean());
                        } catch (RuntimeException e) {
                            LOG.error(
                                    "Cannot read the categories of entities; grants to publish by"
                                            + " category do not apply yet",
                                    e);
                        }
                    },
                    millis,
                    millis,
                    TimeUnit.MILLISECONDS);
        });
    }

    private void loadIfNeeded(boolean categories) {
        EntityReader before = entities;
        boolean needed = categories
                ? before == null || !before.hasCategories()
                : before == null && config.edgeSettings().strictEntities();
        if (!needed) {
            return;
        }
        EntityReader loaded = EntityReader.load(
                TopicReader.open(TopicReader.longPolling(settings("entities"))),
                config.topics().entities(),
                categories);
        start(loaded.follower());
        entities = loaded;
        if (before != null) {
            stop(before.follower());
        }
    }

    @Override
    public synchronized void follow(Set<NeighborhoodId> neighborhoods) {
        wanted = Set.copyOf(neighborhoods);
        if (neighborhoods.isEmpty()) {
            return;
        }
        followed = wanted;
        if (members == null) {
            TopicReader reader = TopicReader.open(settings("filters"));
            MembershipCache cache = new MembershipCache(reader, config.topics(), generations, /* recentBytes= */ 0);
            members = cache;
            start(new TopicFollower(reader, () -> {
                cache.follow(followed);
                reader.poll().forEach(cache::apply);
            }));
        }
    }

    private Map<String, Object> settings(String part) {
        return config.kafka().committedConsumer(config.clientId(part));
    }

    private synchronized void start(TopicFollower follower) {
        if (closed) {
            follower.close();
        } else {
            followers.add(follower);
            health.watch(follower);
            follower.start();
        }
    }

    private synchronized void stop(TopicFollower follower) {
        followers.remove(follower);
        health.unwatch(follower);
        follower.close();
    }

    /** Returns whether the world model contains the entity; false if the entities have not been loaded. */
    @Override
    public boolean exists(EntityId entity) {
        EntityReader known = entities;
        return known != null && known.contains(entity);
    }

    @Override
    public List<Category> categories(EntityId entity) {
        EntityReader known = entities;
        return known == null ? List.of() : known.categories(entity);
    }

    @Override
    public boolean contains(NeighborhoodId neighborhood, EntityId entity) {
        MembershipCache cache = members;
        return cache != null && wanted.contains(neighborhood) && cache.containsNow(neighborhood, entity);
    }

    @Override
    public void close() {
        loader.shutdownNow();
        try {
            loader.awaitTermination(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            closed = true;
            followers.forEach(TopicFollower::close);
        }
    }
}
