package io.hereabouts.schemas.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrustedRecordTest {

    @Test
    void shouldCopyARecordInAProcessThatHasNotYetEncodedOne() throws Exception {
        try (ChildProcess child = Jvm.of("builder", FirstRecord.class).small(64).start()) {
            assertThat(child.awaitExit(Duration.ofMinutes(1))).as(child::output).isZero();
        }
    }

    /** Copies a publication, for which Avro looks up the class of its user properties. */
    static final class FirstRecord {

        private FirstRecord() {}

        public static void main(String[] args) {
            Publication original = Publication.newBuilder()
                    .setTopic("a")
                    .setPublicationId("1")
                    .setPublisher("p")
                    .setEdge("e")
                    .setQos(1)
                    .setRetain(false)
                    .setEventTime(0L)
                    .setUserProperties(List.of(new UserProperty("a", "b")))
                    .setPayload(ByteBuffer.allocate(0))
                    .build();
            System.out.println(Publication.newBuilder(original).build());
        }
    }
}
