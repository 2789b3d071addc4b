package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.writing.WorldTarget;
import java.util.List;

/**
 * Entities that are added to a stack's world model for one benchmark run. Closing deletes them from a stack that was
 * already running, with their state and history. A stack that was started for the run is discarded anyway. Not
 * thread-safe.
 */
final class TemporaryEntities implements AutoCloseable {

    private final StackFixture fixture;
    private final String prefix;
    private final List<PhysicalEntity> entities;

    private TemporaryEntities(StackFixture fixture, String prefix, List<PhysicalEntity> entities) {
        this.fixture = fixture;
        this.prefix = prefix;
        this.entities = entities;
    }

    /**
     * Adds the entities in the given order, and waits until the stack can resolve neighborhoods against them.
     *
     * @param prefix the prefix of every id and category, which keeps other clients from using these entities by
     *     accident
     * @param proof a descriptor that the stack refuses until it has all entities, because it refers to the last one
     */
    static TemporaryEntities add(StackFixture fixture, String prefix, List<PhysicalEntity> entities, String proof)
            throws MeasurementException, InterruptedException {
        TemporaryEntities temporary = new TemporaryEntities(fixture, prefix, entities);
        try {
            temporary.write();
            fixture.awaitAccepted(prefix.replace('/', '-') + "-world", proof);
            return temporary;
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            // This removes the entities. If that fails too, its exception is suppressed and the original one is thrown.
            try (temporary) {
                throw e;
            }
        }
    }

    private void write() throws MeasurementException {
        try (WorldTarget target = fixture.wiring().worldTarget()) {
            for (PhysicalEntity entity : entities) {
                target.upsert(entity);
            }
            target.finish();
        } catch (WorldUnavailableException | InvalidSettingsException e) {
            throw new MeasurementException("the world cannot be written", e);
        }
    }

    @Override
    public void close() throws MeasurementException {
        if (!fixture.isExternal()) {
            return;
        }
        // Ctrl-C arrives as an interrupt. The interrupt flag is cleared, because Kafka's clients would otherwise fail
        // at once.
        boolean interrupted = Thread.interrupted();
        // A new writer is opened, because any other write to the world model would have fenced the earlier writer.
        try (WorldTarget target = fixture.wiring().worldTarget()) {
            for (PhysicalEntity entity : entities) {
                target.delete(entity.id());
            }
            target.finish();
            eraseStateAndHistory(fixture.wiring());
        } catch (WorldUnavailableException | InvalidSettingsException | SinkFailedException | RuntimeException e) {
            throw new MeasurementException("cannot delete the entities " + prefix + "/#", e);
        } catch (InterruptedException e) {
            interrupted = true;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void eraseStateAndHistory(Wiring wiring) throws SinkFailedException, InterruptedException {
        try (KafkaPublicationSink sink = KafkaPublicationSink.open(wiring.kafka(), wiring.topics())) {
            sink.sendToAllPartitions(
                    Keys.forgetPrefix(),
                    PublicationSink.command("hereabouts-perf", TrackerTopics.ERASE, prefix + "/")
                            .build());
            sink.flush();
        }
    }
}
