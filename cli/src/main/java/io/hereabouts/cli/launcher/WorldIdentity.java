package io.hereabouts.cli.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.postgis.PostgisWorld;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a world model, so that all processes and commands of a system use the same one. The first process or
 * import stores its identity in the Kafka topic {@code rules}, under a key that readers of the rules ignore. Immutable.
 *
 * @param value {@code memory}, or {@code PostGIS} with the UUID of the tables
 */
public record WorldIdentity(String value) {
    public static final WorldIdentity MEMORY = new WorldIdentity("memory");

    private static final byte[] KEY = "world".getBytes(UTF_8);

    /**
     * Follows the identity in Kafka. Releases before 5.0.0 read no stamp, but they take this for another world model,
     * refuse to start, and print the text.
     */
    private static final String STAMP =
            " (stored in a format that needs Hereabouts 5.0.0 or newer: start that release, and do not set world.switch)";

    public static WorldIdentity of(WorldModel world) throws WorldUnavailableException {
        return world instanceof PostgisWorld postgis
                ? new WorldIdentity("PostGIS (" + postgis.identity() + ")")
                : MEMORY;
    }

    /**
     * Compares this identity with that of the system, and changes nothing.
     *
     * @return false if this identity is not stored with its stamp yet, or if {@code world.switch} permits the
     *     difference
     * @throws IllegalStateException if the system uses another world model
     */
    public boolean check(Wiring wiring) {
        Optional<String> text = read(wiring);
        Optional<String> stored = text.map(stamped -> stamped.replace(STAMP, ""));
        if (stored.isEmpty()
                || stored.get().equals(value)
                || wiring.settings().world().switching()) {
            return text.equals(Optional.of(value + STAMP));
        }
        throw new IllegalStateException(
                "this system uses the world model in " + stored.get() + ", but the settings select one in " + value
                        + "; correct world.kind and world.postgis.url, or set world.switch=true once to change it");
    }

    /** Calls {@link #check}, and makes this the system's world model if it is not yet. */
    void register(Wiring wiring) {
        if (check(wiring)) {
            return;
        }
        try (var producer = new KafkaProducer<byte[], byte[]>(wiring.kafka().producer("hereabouts-world-identity"))) {
            producer.send(new ProducerRecord<>(wiring.topics().rules(), KEY, (value + STAMP).getBytes(UTF_8)))
                    .get();
        } catch (ExecutionException e) {
            throw new KafkaException(
                    "cannot write to Kafka topic " + wiring.topics().rules() + ": " + e.getCause(), e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    private static Optional<String> read(Wiring wiring) {
        AtomicReference<byte @Nullable []> last = new AtomicReference<>();
        TopicReader.readAll(wiring.kafka(), wiring.topics().rules(), record -> {
            if (Arrays.equals(record.key(), KEY)) {
                last.set(record.value());
            }
        });
        return Optional.ofNullable(last.get()).map(bytes -> new String(bytes, UTF_8));
    }
}
