package io.hereabouts.perf.mqtt;

import io.hereabouts.launcher.WorldTarget;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.MeasurementException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.schemas.settings.InvalidSettingsException;
import java.util.List;

/**
 * Entities that are in the world of a stack for one measurement. When closed they are removed, unless the stack goes with
 * all its world. For one thread.
 */
final class GuestEntities implements AutoCloseable {

    private final WorldTarget target;
    private final boolean removed;
    private final String prefix;
    private final List<PhysicalEntity> entities;

    private GuestEntities(WorldTarget target, boolean removed, String prefix, List<PhysicalEntity> entities) {
        this.target = target;
        this.removed = removed;
        this.prefix = prefix;
        this.entities = entities;
    }

    /**
     * Adds them in this order, and waits until the stack knows them.
     *
     * @param prefix begins every id and category, so that nobody else publishes about them or asks for them
     * @param proof a neighborhood that is refused until then, because a reference of it is unknown
     */
    static GuestEntities add(TestBed bed, String prefix, List<PhysicalEntity> entities, String proof)
            throws MeasurementException, InterruptedException {
        try {
            GuestEntities guests =
                    new GuestEntities(WorldTarget.open(bed.settings(), bed.wiring()), bed.stays(), prefix, entities);
            try {
                guests.write();
                bed.awaitAccepted(prefix.replace('/', '-') + "-world", proof);
            } catch (MeasurementException | RuntimeException | InterruptedException | WorldUnavailableException e) {
                guests.close();
                throw e;
            }
            return guests;
        } catch (WorldUnavailableException | InvalidSettingsException e) {
            throw new MeasurementException("the world cannot be written", e);
        }
    }

    private void write() throws WorldUnavailableException {
        for (PhysicalEntity entity : entities) {
            target.upsert(entity);
        }
        target.finish();
    }

    @Override
    public void close() throws MeasurementException {
        // Ctrl-C may have come as an interrupt, which Kafka's clients would answer at once
        boolean interrupted = Thread.interrupted();
        try (target) {
            if (!removed) {
                return;
            }
            for (PhysicalEntity entity : entities) {
                target.delete(entity.id());
            }
            target.finish();
        } catch (WorldUnavailableException e) {
            throw new MeasurementException("the entities " + prefix + "/# stay in the world", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
