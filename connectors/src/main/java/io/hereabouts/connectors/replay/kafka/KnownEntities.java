package io.hereabouts.connectors.replay.kafka;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads what an installation knows of its entities. Stateless. */
public final class KnownEntities {

    private static final Logger LOG = LoggerFactory.getLogger(KnownEntities.class);

    /** Several states are read, because a correction may have added some of its entities. */
    private static final int WANTED_STATES = 10;

    private KnownEntities() {}

    /**
     * Reads the whole Kafka topics {@code entities} and {@code state}. Returns no ids if Kafka does not answer within
     * 2 s, and omits a topic that does not exist or that Kafka's ACLs hide. If the caller is interrupted, the method
     * returns early and leaves the interrupt flag set.
     *
     * @param onRecord is called for each record that was read
     */
    public static Set<String> read(KafkaConnection kafka, TopicCatalogue topics, Runnable onRecord) {
        Set<String> known = new HashSet<>();
        try (KafkaPing ping = new KafkaPing(kafka, "hereabouts-cli")) {
            Set<String> existing = ping.topicNames();
            for (String topic : List.of(topics.entities(), topics.state())) {
                if (existing.contains(topic)) {
                    known.addAll(keys(kafka, topic, onRecord));
                }
            }
        } catch (ExecutionException | KafkaException e) {
            LOG.debug("Failed to read the known ids from Kafka: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return known;
    }

    /**
     * Reads the trackers' states of some candidates from the changelog. Unlike the Kafka topic {@code state}, these
     * list the replays of an entity, also if it has published live. Entities without a state are omitted.
     *
     * <p>Kafka cannot look up a key, so each partition is read whole. The method therefore takes only the fewest
     * partitions that have ten of the candidates, and omits the candidates of the other partitions.
     *
     * @param onRecord is called for each record that was read
     * @throws InterruptException if the thread is interrupted
     * @throws KafkaException if the changelog exists, but cannot be read or decoded
     */
    public static Map<EntityId, TrackedEntity> states(
            KafkaConnection kafka, TopicCatalogue topics, Set<EntityId> candidates, Runnable onRecord) {
        Map<ByteBuffer, EntityId> byKey = Maps.uniqueIndex(candidates, id -> ByteBuffer.wrap(id.bytes()));
        Map<EntityId, byte[]> framed = new HashMap<>();
        try (TopicReader reader = TopicReader.withoutWaiting(kafka)) {
            String changelog = changelogWithState(kafka, topics);
            reader.assign(fewestPartitions(
                            changelog, reader.partitionsOf(changelog).size(), candidates))
                    .readToEnd(record -> {
                        onRecord.run();
                        EntityId id = byKey.get(ByteBuffer.wrap(record.key()));
                        if (id != null) {
                            framed.compute(id, (_, _) -> record.value());
                        }
                    });
        } catch (UnknownTopicOrPartitionException e) {
            LOG.debug("No tracker has run yet: {}", e.getMessage());
        }
        Map<EntityId, TrackedEntity> states = new HashMap<>();
        framed.forEach((id, value) -> {
            try {
                states.put(id, Framing.decode(value, TrackedEntity.class));
            } catch (UndecodableException e) {
                throw new SerializationException("Cannot decode the state of " + id.value() + ": " + e.getMessage(), e);
            }
        });
        return states;
    }

    /** During a partition expansion, the changelog of the current generation is empty until the state is copied. */
    private static String changelogWithState(KafkaConnection kafka, TopicCatalogue topics) {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            return admin.trackedCatalogue().trackerChangelog().name();
        } catch (ExecutionException | TimeoutException e) {
            throw new KafkaException(e.getMessage(), e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    private static List<TopicPartition> fewestPartitions(String topic, int count, Set<EntityId> candidates) {
        Multiset<TopicPartition> homes = LinkedHashMultiset.create();
        candidates.forEach(id -> homes.add(new TopicPartition(topic, Partitions.partitionOf(id, count))));
        List<TopicPartition> chosen = new ArrayList<>();
        int entities = 0;
        for (TopicPartition home : Multisets.copyHighestCountFirst(homes).elementSet()) {
            if (entities < WANTED_STATES) {
                chosen.add(home);
                entities += homes.count(home);
            }
        }
        return chosen;
    }

    private static Set<String> keys(KafkaConnection kafka, String topic, Runnable onRecord) {
        Set<String> keys = new HashSet<>();
        TopicReader.readAll(kafka, topic, record -> {
            onRecord.run();
            String id = new String(record.key(), StandardCharsets.UTF_8);
            if (record.value() == null) {
                keys.remove(id);
            } else {
                keys.add(id);
            }
        });
        return keys;
    }
}
