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

    /** Follows the stamp of {@link #MEMORY}, and precedes the target, once a {@link PostgisMove} has begun. */
    private static final String MOVING = ", moving to ";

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
     * @throws IllegalStateException if the system uses another world model. Only a {@link PostgisMove} leaves the one
     *     in memory.
     */
    public boolean check(Wiring wiring) {
        Optional<String> text = read(wiring);
        Optional<WorldIdentity> stored = text.map(WorldIdentity::parse);
        if (stored.equals(Optional.of(MEMORY)) && !equals(MEMORY)) {
            throw needsMove();
        }
        if (stored.isEmpty()
                || stored.get().equals(this)
                || wiring.settings().world().switching()) {
            return text.filter(found -> found.startsWith(value + STAMP)).isPresent();
        }
        throw new IllegalStateException("this system uses the world model in "
                + stored.get().value + ", but the settings select one in " + value
                + "; correct world.kind and world.postgis.url, or set world.switch=true once to change it");
    }

    static IllegalStateException needsMove() {
        return new IllegalStateException("this system uses the world model in memory, but the settings select PostGIS;"
                + " correct world.kind, or move the world model and the history there: stop all processes, and start"
                + " 'up' or the console first, once with world.switch=true");
    }

    /** Returns the identity of the system, or empty if no process has stored one. */
    static Optional<WorldIdentity> stored(Wiring wiring) {
        return read(wiring).map(WorldIdentity::parse);
    }

    private static WorldIdentity parse(String text) {
        return new WorldIdentity(text.contains(STAMP) ? text.substring(0, text.indexOf(STAMP)) : text);
    }

    /** Calls {@link #check}, and makes this the system's world model if it is not yet. */
    void register(Wiring wiring) {
        if (!check(wiring)) {
            store(wiring);
        }
    }

    /** Makes this the system's world model, without a check. */
    void store(Wiring wiring) {
        write(wiring, value + STAMP);
    }

    /** Notes that whatever this database contains from now on is only a copy, until {@link #store} is called. */
    void storeAsTargetOfMove(Wiring wiring) {
        write(wiring, MEMORY.value + STAMP + MOVING + value);
    }

    boolean isTargetOfMove(Wiring wiring) {
        return read(wiring).filter(text -> text.endsWith(MOVING + value)).isPresent();
    }

    private static void write(Wiring wiring, String text) {
        try (var producer = new KafkaProducer<byte[], byte[]>(wiring.kafka().producer("hereabouts-world-identity"))) {
            producer.send(new ProducerRecord<>(wiring.topics().rules(), KEY, text.getBytes(UTF_8)))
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
