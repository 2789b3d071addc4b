package io.hereabouts.rules.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.UserHeader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Reads and writes the versions of the rules, without validating them. Each call reads the Kafka topic to its end,
 * and therefore sees what any other process has stored before. Every method blocks, and throws a
 * {@link KafkaException} if Kafka does not answer for 10 s. Thread-safe.
 */
public final class RulesStore implements AutoCloseable {

    private static final String CLIENT_ID = "hereabouts-rules-store";
    private static final int TIMEOUT_MILLIS = 10_000;

    private final KafkaConnection kafka;
    private final TopicPartition partition;
    private final TopicReader reader;
    private RulesLog log = new RulesLog();

    /** Creates the store without contacting Kafka. */
    public RulesStore(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.partition = new TopicPartition(topics.rules(), 0);
        Map<String, Object> settings = kafka.consumer(CLIENT_ID);
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10);
        this.reader = TopicReader.open(settings).assign(List.of(partition));
    }

    /** Returns the newest version, or {@link RulesVersion#NONE}. */
    public RulesVersion newest() {
        return read(RulesLog::newest);
    }

    /** Returns the last 20 versions, newest first. */
    public List<RulesVersion> versions() {
        return read(RulesLog::versions);
    }

    /**
     * Stores a text as the version after {@code base}, unless another version has been stored since.
     *
     * @param base a result of {@link #newest}
     * @return the new version; {@code base} if it is still the newest and has this text; or else empty
     */
    public Optional<RulesVersion> compareAndSet(RulesVersion base, String text, String user) {
        if (!newest().equals(base)) {
            return Optional.empty();
        }
        // A file must become the owner of the rules, even if a user has stored the same text.
        boolean isNewOwner = user.equals(RulesFile.SETTING) && !base.user().equals(user);
        if (base.text().equals(text) && !isNewOwner) {
            return Optional.of(base);
        }
        String key = RulesLog.keyAfter(base.number());
        var record = new ProducerRecord<>(partition.topic(), 0, key.getBytes(UTF_8), text.getBytes(UTF_8));
        UserHeader.write(record.headers(), user);
        TimesHeader.WEBHOOKS.write(record.headers(), base.webhooks());
        TimesHeader.RULES.write(record.headers(), base.rules());
        KafkaProducer<byte[], byte[]> producer = openProducer();
        try {
            producer.send(record).get();
            Optional<RulesVersion> stored = read(now -> now.versionOf(key));
            for (String obsolete : obsolete()) {
                // If a tombstone is lost, the next writer sends it again.
                var _ = producer.send(new ProducerRecord<>(partition.topic(), 0, obsolete.getBytes(UTF_8), null));
            }
            return stored;
        } catch (ExecutionException e) {
            throw new KafkaException(
                    "cannot write to " + partition.topic() + ": " + e.getCause() + "; read the rules to see whether"
                            + " they have changed",
                    e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } finally {
            producer.close(Duration.ofSeconds(1));
        }
    }

    /** Stores a text as the next version, whatever was stored before, unless the newest version has this text. */
    public RulesVersion set(String text, String user) {
        Optional<RulesVersion> stored = Optional.empty();
        while (stored.isEmpty()) {
            stored = compareAndSet(newest(), text, user);
        }
        return stored.get();
    }

    private synchronized List<String> obsolete() {
        return log.obsolete();
    }

    private synchronized <T> T read(Function<RulesLog, T> query) {
        RulesLog known = log;
        // After a failure, the next call reads from the beginning.
        log = new RulesLog();
        if (known.newest().number() == 0 || !readOn(known)) {
            known = new RulesLog();
            reader.seekToBeginning(List.of(partition));
            reader.readToEnd(known::apply);
        }
        log = known;
        return query.apply(log);
    }

    /**
     * Applies the records from the newest known version on. Returns false if the record of that version is gone,
     * because the Kafka topic was compacted or recreated. The log is then useless.
     */
    private boolean readOn(RulesLog known) {
        var isKnown = known.newestRecord();
        AtomicBoolean isFound = new AtomicBoolean();
        reader.consumer().seek(partition, known.newestOffset());
        reader.readToEnd(record -> {
            isFound.compareAndSet(false, isKnown.test(record));
            known.apply(record);
        });
        return isFound.get();
    }

    private KafkaProducer<byte[], byte[]> openProducer() {
        Map<String, Object> settings = kafka.producer(CLIENT_ID);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS / 2);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        return new KafkaProducer<>(settings);
    }

    @Override
    public synchronized void close() {
        reader.close();
    }
}
