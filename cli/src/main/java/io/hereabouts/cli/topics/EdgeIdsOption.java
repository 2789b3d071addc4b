package io.hereabouts.cli.topics;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.List;
import picocli.CommandLine.Option;

/** The option {@code --edge} of the command {@code topics}, which names the edges that need a Kafka topic. */
final class EdgeIdsOption {

    @Option(
            names = "--edge",
            paramLabel = "ID",
            split = ",",
            description = "the edge.id of an edge that may not create the Kafka topic for its deliveries; repeatable")
    private List<String> ids = List.of();

    /** Returns the Kafka topics for the deliveries of the named edges. */
    List<TopicSpec> deliveries(TopicCatalogue topics) throws InputException {
        try {
            return ids.stream()
                    .distinct()
                    .map(EdgeId::of)
                    .map(topics::deliveriesOf)
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new InputException("--edge: " + e.getMessage());
        }
    }
}
