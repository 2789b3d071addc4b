package io.hereabouts.resolver.filters;

import io.hereabouts.resolver.ownership.OwnershipEpoch;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that passes each change of the world model to an {@link InterestProcessor}, in order, until the ownership
 * epoch ends. The thread first looks up the references of the restored neighborhoods.
 */
final class WorldChangeFollower {

    private static final Logger LOG = LoggerFactory.getLogger(WorldChangeFollower.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private WorldChangeFollower() {}

    static void start(WorldModel world, InterestProcessor processor, OwnershipEpoch epoch, ThreadWatchdog watchdog) {
        Thread thread = new Thread(
                () -> watchdog.watch(() -> {
                    try {
                        follow(world, processor, epoch, watchdog);
                    } catch (InterruptedException | RuntimeException | Error e) {
                        // The change may be only partly applied. Failing the ownership epoch makes the resolver restore
                        // its state from Kafka.
                        LOG.error("Failed to apply a change of the world", e);
                        epoch.fail(e);
                    }
                }),
                "hereabouts-world-changes");
        thread.setDaemon(true);
        thread.start();
    }

    private static void follow(
            WorldModel world, InterestProcessor processor, OwnershipEpoch epoch, ThreadWatchdog watchdog)
            throws InterruptedException {
        while (epoch.isOpen()) {
            watchdog.progress();
            List<WorldChange> changes = List.of();
            try {
                if (!processor.isChecked()) {
                    processor.check(world.missing(processor.references()));
                }
                changes = world.awaitChanges(processor.appliedVersion(), POLL);
            } catch (WorldUnavailableException e) {
                LOG.debug("Failed to read the changes of the world; retrying: {}", e.getMessage());
                TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF.toMillis());
            } catch (RuntimeException | Error e) {
                LOG.error("Failed to read the changes of the world; retrying", e);
                TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF.toMillis());
            }
            for (WorldChange change : changes) {
                processor.changed(change);
                watchdog.progress();
            }
        }
    }
}
