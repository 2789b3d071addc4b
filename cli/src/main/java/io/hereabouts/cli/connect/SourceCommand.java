package io.hereabouts.cli.connect;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.connectors.replay.EventWindow;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.kafka.KafkaSourceConfig;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;

@Command(
        name = "source",
        description = {
            "Copies messages from another MQTT broker or from your Kafka topic.",
            "With a URL, the source keeps a persistent session at that broker, and publishes each message at least once"
                    + " through the edge that -h, -p, -u and -P describe. See docs/guides/brokers.md.",
            "With --from, the source is a consumer group that begins with the oldest record, and publishes each JSON"
                    + " or Avro record at least once. It writes invalid records to the Kafka topic dead-letters. It"
                    + " prints one line when it has joined the group, and runs until Ctrl-C or SIGTERM. See"
                    + " docs/guides/kafka.md."
        },
        footer = {
            "hereabouts source mqtts://broker.example.org -t 'vehicles/#'",
            "hereabouts source --from readings --mapping readings.json"
        })
public final class SourceCommand extends ConnectorCommand {

    private static final List<String> KAFKA_OPTIONS =
            List.of("--from", "--mapping", "--since", "--rate", "--replayed", "--create", "--registry");

    @Parameters(
            arity = "0..1",
            paramLabel = "URL",
            description = "the other broker: mqtt://, mqtts://, ws:// or wss://")
    private @Nullable String url;

    @Mixin
    private BrokerOptions broker;

    @Option(names = "--from", paramLabel = "TOPIC", description = "the Kafka topic to read; needs --mapping")
    private String topic = "";

    @Option(
            names = "--mapping",
            paramLabel = "FILE",
            description = "YAML or JSON file that maps a record to a publication, as for replay")
    private Path mapping = Path.of("");

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "begin at this record timestamp, such as 2024-03-31T05:00+02:00; a restart with the same time"
                    + " resumes where the source stopped")
    private @Nullable String since;

    @Option(
            names = "--rate",
            paramLabel = "RECORDS",
            description = "publish at most this many records per second, so that a long history does not overflow the"
                    + " queue of a subscriber")
    private @Nullable Integer rate;

    @Option(
            names = "--replayed",
            description = "mark the publications as replayed history, which does not move live vehicles; by default"
                    + " they are live")
    private boolean replayed;

    @Option(
            names = "--id",
            paramLabel = "NAME",
            description = "name of the source; sources with the same name share the partitions and the offsets;"
                    + " default: 'default'. With a URL, it names the session, and the default is this"
                    + " machine's host name")
    private @Nullable String id;

    @Override
    ConnectorConfig config(TopicCatalogue topics) throws InputException {
        ParseResult given = spec.commandLine().getParseResult();
        String name = id == null ? null : name("--id", id);
        if (url != null) {
            for (String option : KAFKA_OPTIONS) {
                if (given.hasMatchedOption(option)) {
                    throw new InputException(option + " is only for a Kafka topic, and not for the URL of a broker");
                }
            }
            return broker.config(url, name);
        }
        if (!given.hasMatchedOption("--from") || !given.hasMatchedOption("--mapping") || given.hasMatchedOption("-t")) {
            throw new InputException("give either the URL of a broker and -t, or --from and --mapping");
        }
        UserTopic input = userTopic("--from", topic, topics, "the source would read its own output");
        if (rate != null && rate < 1) {
            throw new InputException("--rate is " + rate + ", expected at least 1");
        }
        RowMapping read = mapping();
        String time = since;
        Instant from = time == null
                ? null
                : InputException.checked(
                        "--since: ",
                        () -> Instant.ofEpochMilli(
                                EventWindow.ALL.from(time, read).from()));
        if (from != null && from.isAfter(Instant.now())) {
            throw new InputException("--since is " + from + ", expected a time in the past");
        }
        return new KafkaSourceConfig(
                name == null ? "default" : name, input, read, from, rate == null ? 0 : rate, replayed, registry());
    }

    private RowMapping mapping() throws InputException {
        try {
            return RowMapping.parseForRecords(Files.readString(mapping));
        } catch (IOException e) {
            throw InputException.unreadable("--mapping " + mapping, e);
        } catch (InvalidDocumentException e) {
            throw new InputException("--mapping " + mapping + ": " + e.getMessage());
        }
    }
}
