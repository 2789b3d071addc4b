package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;

/** Examines the {@linkplain TopicCatalogue#changelogs changelogs}, which exist before or only after their first use. */
public final class Changelogs {

    private Changelogs() {}

    /** Returns an error for each changelog that is missing, if this Kafka user may not create it when it is needed. */
    public static List<String> unavailable(KafkaConnection kafka, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        List<String> errors = new ArrayList<>();
        try (Admin admin = Admin.create(kafka.base("hereabouts-changelogs"))) {
            for (TopicSpec topic : topics.changelogs()) {
                if (TopicAdmin.partitionsOf(admin, topic.name()).isEmpty()
                        && !TopicAdmin.mayCreate(admin, topic.name())) {
                    errors.add(topic.name() + ": missing, and a tracker with this Kafka user may not create it;"
                            + " 'hereabouts topics plan' prints the command for those who run Kafka");
                }
            }
        }
        return errors;
    }

    /** Returns whether a changelog exists, and has ever had more than the probe with which a partition begins. */
    public static boolean isUsed(KafkaConnection kafka, String changelog)
            throws InterruptedException, ExecutionException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-changelogs"))) {
            int partitions = TopicAdmin.partitionsOf(admin, changelog).orElse(0);
            // A transaction takes at least two offsets, one of them for its marker.
            return admin
                    .listOffsets(TopicAdmin.partitions(changelog, partitions).stream()
                            .collect(Collectors.toMap(partition -> partition, _ -> OffsetSpec.latest())))
                    .all()
                    .get()
                    .values()
                    .stream()
                    .anyMatch(end -> end.offset() > 1);
        }
    }
}
