package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.truncation.LogEnds;
import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The check {@code truncation} of {@code doctor}, which lists the partitions in which Kafka has lost records. */
final class TruncationCheck {

    private static final String NAME = "truncation";

    private TruncationCheck() {}

    /** Returns a warning about the log truncations within {@code topics.retention}, or empty if there was none. */
    static Optional<Check> run(KafkaConnection kafka, TopicCatalogue topics) throws InterruptedException {
        Instant since = Instant.now().minus(topics.retention());
        Check check = Check.of(NAME, () -> {
            List<LogEnds.Reported> recent = LogEnds.read(kafka, topics).truncations().stream()
                    .filter(each -> each.time().isAfter(since))
                    .toList();
            if (!recent.isEmpty()) {
                throw new FailedException(describe(recent));
            }
            return "";
        });
        return check.isOk() ? Optional.empty() : Optional.of(check.atMostWarning());
    }

    private static String describe(List<LogEnds.Reported> newestFirst) {
        return "acknowledged messages and changes from before "
                + newestFirst.get(0).time().truncatedTo(ChronoUnit.SECONDS)
                + " may be lost (see 'Log truncation' in the operations guide),"
                + " because Kafka has lost records of "
                + summarize(
                        newestFirst.stream().map(LogEnds.Reported::truncation).toList());
    }

    /** Names each Kafka topic once, because a power cut can truncate a hundred partitions. The log lists them all. */
    static String summarize(List<Truncation> all) {
        Map<String, List<Truncation>> byTopic = all.stream()
                .collect(Collectors.groupingBy(each -> each.partition().topic()));
        return byTopic.entrySet().stream()
                .map(topic -> topic.getValue().size() == 1
                        ? topic.getValue().get(0).toString()
                        : topic.getKey() + " (" + topic.getValue().size() + " partitions)")
                .sorted()
                .collect(Collectors.joining(", "));
    }
}
