package io.hereabouts.schemas.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadingTest {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final long NOON = Instant.parse("2026-05-04T12:00:00Z").toEpochMilli();

    private static Publication received(String payload, String... eventTime) {
        return Publication.newBuilder()
                .setTopic("t")
                .setPublicationId(UUID.randomUUID().toString())
                .setPublisher("device")
                .setEdge("east")
                .setQos(1)
                .setRetain(false)
                .setEventTime(NOON)
                .setUserProperties(
                        eventTime.length == 0 ? List.of() : List.of(new UserProperty(NAMES.eventTime(), eventTime[0])))
                .setPayload(UTF_8.encode(payload))
                .build();
    }

    @ParameterizedTest
    @CsvSource({
        "2026-05-04T12:00:18Z, true",
        "2017-03-21T08:00:00Z, true",
        "2026-05-04T12:04:40Z, false",
        "2006-09-18T12:00:00Z, false",
        "1970-01-01T00:00:00Z, false"
    })
    void shouldBelieveOnlyAPlausibleClock(String reported, boolean isBelieved) {
        Reading reading = Reading.of(received("1", reported), NAMES, NOON + 50);

        assertThat(reading.hasDeviceTime()).isEqualTo(isBelieved);
        assertThat(reading.time())
                .isEqualTo(isBelieved ? Instant.parse(reported).toEpochMilli() : NOON);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    {"a": 1.0, "b": [2, "x"]} | {"b":[2,"x"],"a":1}      | true
                    on                        | on                       | true
                    {"a":1,"b":2}             | {"a":2,"b":1}            | false
                    [1,2]                     | [2,1]                    | false
                    {"a":"true"}              | {"a":true}               | false
                    {"a":[]}                  | {"a":{}}                 | false
                    {"id":9007199254740993}   | {"id":9007199254740992}  | false
                    {"a":1} 2                 | {"a":1} 3                | false
                    {"a":[1                   | {"a":[2                  | false
                    """)
    void shouldIdentifyAReadingByItsContent(String first, String second, boolean isSame) {
        String time = "2026-05-04T11:59:00Z";

        long one = Reading.of(received(first, time), NAMES, NOON).identity();
        long other = Reading.of(received(second, time), NAMES, NOON).identity();

        assertThat(one == other).isEqualTo(isSame);
    }

    @Test
    void shouldKeepEqualMessagesWithoutADeviceTimeApartEvenAfterALateUpload() {
        long uploaded = NOON + 60_000;

        Reading one = Reading.of(EventTimeProperty.ifLate(received("1"), uploaded, NAMES), NAMES, uploaded);
        Reading other = Reading.of(EventTimeProperty.ifLate(received("1"), uploaded, NAMES), NAMES, uploaded);

        assertThat(one.time()).isEqualTo(NOON);
        assertThat(one.identity()).isNotEqualTo(other.identity());
    }
}
