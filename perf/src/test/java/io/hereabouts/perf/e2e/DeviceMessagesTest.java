package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Scenario;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeviceMessagesTest {

    @ParameterizedTest
    @CsvSource({"012,0,true", "01012,0,true", "01,0,false", "02,0,false", "011,0,false", "102,0,false", "012,1,false"})
    void shouldAllowDuplicatesButNoLossReorderingOrWrongRecipient(String arrivals, int recipient, boolean holds) {
        DeviceMessages messages = new DeviceMessages(2);
        List<byte[]> payloads = Stream.generate(() -> messages.next(0, System.nanoTime()))
                .limit(3)
                .toList();
        Result.Builder result = Result.of(new Scenario("test", 0, Map.of()));

        arrivals.chars()
                .forEach(digit -> messages.received(
                        Unpooled.wrappedBuffer(payloads.get(digit - '0')), device -> device == recipient));
        messages.report("commands", IntStream.of(0, 1), result);

        assertThat(result.build().invariantsHold()).isEqualTo(holds);
    }
}
