package io.hereabouts.schemas.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrustedRecordTest {

    @Test
    void shouldBuildARecordInAProcessThatHasNotYetEncodedOne() throws Exception {
        try (ChildProcess child = Jvm.of("builder", FirstRecord.class).small(64).start()) {
            assertThat(child.awaitExit(Duration.ofMinutes(1))).as(child::output).isZero();
        }
    }

    /** Builds a publication with the default location, as the console does when it forgets an entity. */
    static final class FirstRecord {

        private FirstRecord() {}

        public static void main(String[] args) {
            System.out.println(Publication.newBuilder()
                    .setTopic("a")
                    .setPublicationId("1")
                    .setPublisher("p")
                    .setEdge("e")
                    .setQos(1)
                    .setRetain(false)
                    .setEventTime(0L)
                    .setUserProperties(List.of())
                    .setPayload(ByteBuffer.allocate(0))
                    .build());
        }
    }
}
