package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UplinkProtocolTest {

    private static final long EVENT_TIME = 1_000_000;

    @ParameterizedTest
    @CsvSource({"0, 60", "1, 60", "-1, 60", "10600, 70", "-70600, -11"})
    void shouldNotRoundTheMessageExpiryIntervalUp(long ageMillis, long seconds) throws UndecodableException {
        Publication publication = Publication.newBuilder()
                .setTopic("t")
                .setPublicationId("id")
                .setPublisher("sensor")
                .setEdge("bus")
                .setQos(1)
                .setRetain(false)
                .setEventTime(EVENT_TIME)
                .setMessageExpiryInterval(60L)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.allocate(0))
                .build();
        var relayed = new RelayedPublication(
                1L, 1L, "bus/7", 60_000L, List.of(), false, "", ByteBuffer.wrap(Framing.encode(publication)), false);

        assertThat(UplinkProtocol.unwrap(relayed, EVENT_TIME + ageMillis, UserPropertyNames.DEFAULT)
                        .getMessageExpiryInterval())
                .isEqualTo(seconds);
    }
}
