package io.hereabouts.perf.e2e;

import io.hereabouts.launcher.WorldTarget;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import java.util.List;

/**
 * Entities that are in the world of a stack for one measurement. When closed they are removed, unless the stack goes with
 * all its world. For one thread.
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
     * Adds them in this order, and waits until the stack knows them.
     *
     * @param prefix begins every id and category, so that nobody else publishes about them or asks for them
     * @param proof a neighborhood that is refused until then, because a reference of it is unknown
     */
    static TemporaryEntities add(StackFixture fixture, String prefix, List<PhysicalEntity> entities, String proof)
            throws MeasurementException, InterruptedException {
        TemporaryEntities temporary = new TemporaryEntities(fixture, prefix, entities);
        try {
            temporary.write();
            fixture.awaitAccepted(prefix.replace('/', '-') + "-world", proof);
            return temporary;
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            // closes them, and a failure of that does not hide this one
            try (temporary) {
                throw e;
            }
        }
    }

    private void write() throws MeasurementException {
        try (WorldTarget target = WorldTarget.open(fixture.settings(), fixture.wiring())) {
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
        // Ctrl-C may have come as an interrupt, which Kafka's clients would answer at once
        boolean interrupted = Thread.interrupted();
        // a new one: anybody who has written to the world since has fenced the first
        try (WorldTarget target = WorldTarget.open(fixture.settings(), fixture.wiring())) {
            for (PhysicalEntity entity : entities) {
                target.delete(entity.id());
            }
            target.finish();
        } catch (WorldUnavailableException | InvalidSettingsException | RuntimeException e) {
            throw new MeasurementException("the entities " + prefix + "/# stay in the world", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
