package io.hereabouts.cluster.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.kafka.TestKafka;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;

class OldPlacesIT {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;

    private final TestKafka kafka = TestKafka.shared();
    private final KafkaConnection connection = new KafkaConnection(kafka.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    private final String topic = kafka.prefix() + "retained";

    private static Publication.Builder retainedAt(double lon) {
        return PublicationSink.command("replay", "warning", "x")
                .setRetain(true)
                .setLocation(new LonLat(lon, 0.0, 0f, true, null));
    }

    @Test
    void shouldMarkTheEmptyMessageOfAReplayAsReplayed() throws Exception {
        try (Admin admin = Admin.create(connection.base("test"))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        List<UserProperty> marks = List.of(
                ReplayedProperty.mark(NAMES),
                new UserProperty(NAMES.replayId(), "1"),
                new UserProperty(NAMES.eventTime(), "2020-01-01T00:00:00Z"));
        try (var places = new OldPlaces(connection, topic, NAMES)) {
            Publication first = retainedAt(7).setGeofence("AROUND (500)").build();
            Publication moved = retainedAt(8)
                    .setGeofence("AROUND (500)")
                    .setUserProperties(marks)
                    .build();

            assertThat(places.leftBy("works", first)).isEmpty();
            assertThat(places.leftBy("works", moved).orElseThrow().getUserProperties())
                    .containsAll(marks);
        }
    }

    @Test
    void shouldNotNeedTheKafkaTopicForMessagesWithoutAGeofence() {
        try (var places = new OldPlaces(connection, topic + "-missing", NAMES)) {
            assertThat(places.leftBy("bus", retainedAt(7).build())).isEmpty();
        }
    }
}
