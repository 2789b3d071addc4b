package io.hereabouts.connectors.source.kafka;

import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.runtime.kafka.KafkaConnection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.KafkaException;

/**
 * Keeps sources with different mappings out of one consumer group, in which each mapping would get only a part of the
 * records. A source shows its mapping in the client id of its consumer. Stateless.
 */
final class OtherMappings {

    private static final String PREFIX = "hereabouts-source-mapping-";

    private OtherMappings() {}

    static String clientId(RowMapping mapping) {
        return PREFIX + mapping.digest();
    }

    /**
     * Returns whether a member of a consumer group has another mapping. Call it after joining the group, when a killed
     * source is no longer a member.
     */
    static boolean existIn(KafkaConnection kafka, String group, RowMapping mapping) throws InterruptedException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-source"))) {
            return admin.describeConsumerGroups(List.of(group)).all().get().values().stream()
                    .flatMap(described -> described.members().stream())
                    .map(MemberDescription::clientId)
                    .anyMatch(id -> id.startsWith(PREFIX) && !id.equals(clientId(mapping)));
        } catch (ExecutionException e) {
            throw new KafkaException("Failed to describe consumer group " + group, e.getCause());
        }
    }
}
