package io.hereabouts.cli.launcher;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryFile;
import io.hereabouts.history.HistoryMove;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesScan;
import io.hereabouts.world.postgis.MoveLock;
import io.hereabouts.world.postgis.PostgisWorld;
import io.hereabouts.world.writing.WorldMove;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Moves a system to PostGIS, in the process that has its SQLite file, and before any component reads the world model.
 *
 * <p>The {@link WorldIdentity} in Kafka first notes the target, and changes to it only after everything is copied. Until
 * then the sources are untouched, and no other process may use the target, so each attempt can begin by emptying it.
 * The SQLite file is deleted afterwards, because erasing would not reach its rows.
 */
final class PostgisMove {

    private final Wiring wiring;
    private final boolean ownsKafka;
    private final Consumer<String> progress;
    private final Path history;

    /** @param ownsKafka whether Kafka runs in this process */
    PostgisMove(Wiring wiring, boolean ownsKafka, Consumer<String> progress) {
        this.wiring = wiring;
        this.ownsKafka = ownsKafka;
        this.progress = progress;
        this.history = wiring.settings().data().resolve("history").toAbsolutePath();
    }

    /**
     * Moves the world model and the history, unless the system already uses PostGIS or has neither.
     *
     * @throws IllegalStateException if the move would lose or mix data, or has failed, or if an unused history remains
     */
    void runTo(PostgisWorld world) throws WorldUnavailableException {
        try (HistoryDatabase target = wiring.history()) {
            if (isDue(world, target)) {
                try (MoveLock lock = MoveLock.acquire(wiring.postgis())) {
                    // Another process may have finished the move just before.
                    if (isDue(world, target)) {
                        switchUnlessStopped(world, target, lock);
                    }
                }
            }
        } catch (HistoryException e) {
            throw new IllegalStateException(
                    "the move to PostGIS has stopped, and has lost nothing: " + e.getMessage()
                            + "; start again to repeat it",
                    e);
        }
        if (hasHistory()) {
            throw new IllegalStateException("this system records in PostGIS, so it does not use the history in "
                    + history
                    + ", and erasing would not reach it. PostGIS may lack its rows, because earlier releases"
                    + " did not move them, so move that directory out of the data directory,"
                    + " and keep it if you need them");
        }
    }

    private boolean isDue(PostgisWorld world, HistoryDatabase target)
            throws WorldUnavailableException, HistoryException {
        Optional<WorldIdentity> stored = WorldIdentity.stored(wiring);
        return stored.isPresent() ? stored.get().equals(WorldIdentity.MEMORY) : hasUnregisteredData(world, target);
    }

    /** The first releases stored no identity. */
    private boolean hasUnregisteredData(PostgisWorld world, HistoryDatabase target)
            throws WorldUnavailableException, HistoryException {
        if (!world.isEmpty()) {
            return false;
        }
        AtomicBoolean hasEntities = new AtomicBoolean();
        new EntitiesScan(wiring.kafka(), wiring.topics()).scan(_ -> hasEntities.set(true));
        return (hasEntities.get() || hasHistory()) && !HistoryMove.isUsed(target);
    }

    /** A move can take hours, and can be repeated, so SIGINT and SIGTERM interrupt it. */
    private void switchUnlessStopped(PostgisWorld world, HistoryDatabase target, MoveLock lock)
            throws WorldUnavailableException, HistoryException {
        Thread thread = Thread.currentThread();
        AtomicBoolean isInterruptible = new AtomicBoolean(true);
        ShutdownHook.onSignal(() -> {
                    if (isInterruptible.getAndSet(false)) {
                        thread.interrupt();
                    }
                })
                .complete();
        try {
            switchTo(world, target, lock);
        } finally {
            if (!isInterruptible.getAndSet(false)) {
                // An interrupted thread could not stop the embedded Kafka cleanly.
                var _ = Thread.interrupted();
            }
        }
    }

    private void switchTo(PostgisWorld world, HistoryDatabase target, MoveLock lock)
            throws WorldUnavailableException, HistoryException {
        StackSettings settings = wiring.settings();
        WorldIdentity identity = WorldIdentity.of(world);
        if (!hasUnfinishedCopy(identity, target) && (!world.isEmpty() || HistoryMove.isUsed(target))) {
            if (!settings.world().switching() || hasHistory()) {
                throw new IllegalStateException("this system uses the world model in memory, and cannot move to "
                        + wiring.postgis() + ", which already has entities or a history. Correct world.kind and"
                        + " world.postgis.url, or choose an empty database. To give up this system's entities and"
                        + " history for those in the database, move " + history + " away, and set world.switch=true"
                        + " once");
            }
            identity.store(wiring);
            return;
        }
        // Only the lock of the data directory of an embedded Kafka shows that the old processes have stopped.
        if (!ownsKafka && !settings.world().switching()) {
            throw WorldIdentity.needsMove();
        }
        // An embedded Kafka shows that the data directory is the right one.
        if (!ownsKafka && !hasHistory() && !settings.world().moveWithoutHistory()) {
            throw new IllegalStateException("there is no history in " + history + " to move to PostGIS; set 'data' to"
                    + " the directory that the console has used so far. If this system has no history to keep, set"
                    + " world.move-without-history=true");
        }
        if (!ownsKafka && hasHistory() && isHistoryOfAnotherKafka()) {
            throw new IllegalStateException("the history in " + history + " was recorded from another Kafka; set 'data'"
                    + " to the directory that this system's console has used so far");
        }
        identity.storeAsTargetOfMove(wiring);
        progress.accept("moving the world model to PostGIS");
        long entities = WorldMove.copy(wiring.kafka(), wiring.topics(), world);
        lock.requireHeld();
        long rows = 0;
        if (hasHistory()) {
            try (HistoryDatabase source = HistoryDatabase.embedded(history)) {
                rows = HistoryMove.copy(source, target, settings.history().maxBytes(), line -> {
                    lock.requireHeld();
                    progress.accept("moving the history to PostGIS: " + line);
                });
            }
        } else {
            progress.accept("there is no history to move in " + history);
        }
        if (!identity.isTargetOfMove(wiring)) {
            throw new IllegalStateException("the move to " + wiring.postgis() + " has stopped, because another process"
                    + " has begun a move to another database; give all processes the same world.postgis.url");
        }
        lock.requireHeld();
        identity.store(wiring);
        try {
            HistoryFile.delete(history.resolve("history.db"));
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the move to PostGIS is complete, but " + history + " remains: " + e + "; delete that directory",
                    e);
        }
        progress.accept("moved " + entities + " entities and " + rows + " rows of history to " + wiring.postgis());
    }

    /** Returns whether the target has only what an earlier attempt has copied, so that it may be emptied. */
    private boolean hasUnfinishedCopy(WorldIdentity identity, HistoryDatabase target) throws HistoryException {
        if (!identity.isTargetOfMove(wiring)) {
            return false;
        }
        if (!HistoryMove.isUsed(target)) {
            return true;
        }
        if (!hasHistory()) {
            throw new IllegalStateException("an earlier attempt has begun to copy a history to " + wiring.postgis()
                    + ", but there is none in " + history + "; set 'data' as in that attempt, or choose an empty"
                    + " database");
        }
        try (HistoryDatabase source = HistoryDatabase.embedded(history)) {
            if (!HistoryMove.isAhead(target, source)) {
                return true;
            }
        }
        // The note is outdated, as in a backup that was made before the move was complete.
        WorldIdentity.MEMORY.store(wiring);
        return false;
    }

    private boolean isHistoryOfAnotherKafka() throws HistoryException {
        try (HistoryDatabase source = HistoryDatabase.embedded(history);
                Admin admin = Admin.create(wiring.kafka().base("hereabouts-move"))) {
            Set<String> recorded = HistoryMove.recordedTopicIds(source);
            return !recorded.isEmpty()
                    && admin.listTopics().listings().get().stream()
                            .noneMatch(
                                    topic -> recorded.contains(topic.topicId().toString()));
        } catch (ExecutionException e) {
            throw new KafkaException("cannot list the Kafka topics: " + e.getCause(), e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    private boolean hasHistory() {
        return Files.exists(history.resolve("history.db"));
    }
}
