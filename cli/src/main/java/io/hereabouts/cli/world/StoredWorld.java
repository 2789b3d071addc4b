package io.hereabouts.cli.world;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.KafkaDiagnosis;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldIdentity;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.release.ReleasesTopic;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesScan;
import io.hereabouts.world.postgis.PostgisWorld;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** The world model that the settings select, as an import reads it. It connects only for a scan. Not thread-safe. */
final class StoredWorld implements StoredEntities {

    private final Wiring wiring;
    private final boolean isOptional;
    private boolean isKafkaChecked;
    private @Nullable String problem;

    /** @param isOptional true to treat a world model that cannot be read as empty, and to note the {@link #problem} */
    StoredWorld(Wiring wiring, boolean isOptional) {
        this.wiring = wiring;
        this.isOptional = isOptional;
    }

    @Override
    public void scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        read(world -> world.scan(each));
    }

    @Override
    public void scan(Predicate<EncodedEntity> take, Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        read(world -> world.scan(take, each));
    }

    private interface Scan {
        void run(StoredEntities world) throws WorldUnavailableException;
    }

    private void read(Scan scan) throws WorldUnavailableException {
        if (problem != null) {
            return;
        }
        try {
            if (wiring.settings().world().kind() == StackSettings.Kind.POSTGIS) {
                try (PostgisWorld world = PostgisWorld.open(wiring.postgis(), wiring.resolution())) {
                    scan.run(world::scan);
                }
            } else {
                checkKafka();
                scan.run(new EntitiesScan(wiring.kafka(), wiring.topics()));
            }
        } catch (WorldUnavailableException e) {
            if (!isOptional) {
                throw e;
            }
            problem = String.valueOf(e.getMessage());
        }
    }

    /** Checks Kafka once. A diagnosis takes no time if nothing listens, whereas a Kafka client would keep trying. */
    private void checkKafka() throws WorldUnavailableException {
        if (isKafkaChecked) {
            return;
        }
        try {
            KafkaDiagnosis diagnosis = KafkaDiagnosis.of(wiring.kafka(), wiring.topics());
            if (diagnosis.usableBrokers() == 0) {
                throw new FailedException(String.join(". ", diagnosis.problems()));
            }
            new ReleasesTopic(wiring.kafka(), wiring.topics()).check();
            WorldIdentity.MEMORY.check(wiring);
        } catch (FailedException | KafkaException | IllegalStateException e) {
            throw new WorldUnavailableException(String.valueOf(e.getMessage()), e);
        }
        isKafkaChecked = true;
    }

    /** Returns why an optional world model could not be read, or empty if all scans were complete. */
    Optional<String> problem() {
        return Optional.ofNullable(problem);
    }
}
