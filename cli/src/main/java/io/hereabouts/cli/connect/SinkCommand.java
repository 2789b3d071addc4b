package io.hereabouts.cli.connect;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.client.SubscriptionOptions;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.connect.ConnectorConfig;
import io.hereabouts.connect.SinkConfig;
import io.hereabouts.connect.SinkConfig.Format;
import io.hereabouts.connect.UserTopic;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code sink}: a subscription into a Kafka topic of the user's. */
@Command(
        name = "sink",
        description = {
            "Writes a subscription to a Kafka topic of yours until SIGTERM, at least once.",
            "It is a persistent MQTT session at an edge; prints one line when it has subscribed."
                    + " See docs/guides/kafka.md."
        })
public final class SinkCommand extends ConnectorCommand {

    @Option(names = "--to", required = true, paramLabel = "TOPIC", description = "the Kafka topic")
    private String topic = "";

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "raw: the payload as it is (default); json, avro: in an envelope")
    private Format format = Format.RAW;

    @Option(
            names = {"-i", "--id"},
            paramLabel = "NAME",
            description = "a sink resumes the session of this name; default: the Kafka topic")
    private @Nullable String id;

    @Mixin
    private MqttOptions mqtt;

    @Mixin
    private SubscriptionOptions subscription;

    @Override
    ConnectorConfig config(TopicCatalogue topics) throws InputException {
        UserTopic target = userTopic("--to", topic, topics, "the sink would write to its own input");
        if (format != Format.AVRO && spec.commandLine().getParseResult().hasMatchedOption("--registry")) {
            throw new InputException("--registry: expected --format avro with it");
        }
        SinkConfig.Subscriber subscriber = new SinkConfig.Subscriber(
                mqtt.client(),
                subscription.connect(mqtt, spec.commandLine().getErr()),
                subscription.subscribe(MqttQos.AT_LEAST_ONCE, mqtt.names()),
                mqtt.names());
        return new SinkConfig(
                id == null ? topic : name("--id", id),
                subscriber,
                target,
                format,
                format == Format.AVRO ? registry() : null);
    }
}
