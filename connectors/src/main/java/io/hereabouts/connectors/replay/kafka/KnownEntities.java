package io.hereabouts.connectors.replay.kafka;

import com.google.common.collect.Maps;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads what an installation knows of its entities. Stateless. */
public final class KnownEntities {

    private static final Logger LOG = LoggerFactory.getLogger(KnownEntities.class);

    private KnownEntities() {}

    /**
     * Reads the whole Kafka topics {@code entities} and {@code state}. Returns no ids if Kafka does not answer within
     * 2 s, and omits a topic that does not exist or that Kafka's ACLs hide. If the caller is interrupted, the method
     * returns early and leaves the interrupt flag set.
     */
    public static Set<String> read(KafkaConnection kafka, TopicCatalogue topics) {
        Set<String> known = new HashSet<>();
        try (KafkaPing ping = new KafkaPing(kafka, "hereabouts-cli")) {
            Set<String> existing = ping.topicNames();
            for (String topic : List.of(topics.entities(), topics.state())) {
                if (existing.contains(topic)) {
                    known.addAll(keys(kafka, topic));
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
     * Reads the trackers' states of some entities from their partitions of the changelog. Unlike the Kafka topic
     * {@code state}, these list the replays of an entity, also if it has published live. Entities without a state are
     * omitted.
     *
     * @param topics the catalog of the current generation
     * @throws KafkaException if the changelog exists, but cannot be read or decoded
     */
    public static Map<EntityId, TrackedEntity> states(KafkaConnection kafka, TopicCatalogue topics, Set<EntityId> ids) {
        Map<ByteBuffer, EntityId> byKey = Maps.uniqueIndex(ids, id -> ByteBuffer.wrap(id.bytes()));
        Map<EntityId, byte[]> framed = new HashMap<>();
        try (TopicReader reader = TopicReader.withoutWaiting(kafka)) {
            String changelog = topics.trackerChangelog().name();
            int count = reader.partitionsOf(changelog).size();
            Set<TopicPartition> partitions = ids.stream()
                    .map(id -> new TopicPartition(changelog, Partitions.partitionOf(id, count)))
                    .collect(Collectors.toSet());
            reader.assign(partitions).readToEnd(record -> {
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

    private static Set<String> keys(KafkaConnection kafka, String topic) {
        Set<String> keys = new HashSet<>();
        TopicReader.readAll(kafka, topic, record -> {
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
