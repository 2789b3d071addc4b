package io.hereabouts.bridge.plain;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.retained.Retained;
import io.hereabouts.bridge.retained.RetainedRecord;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RetainedMessagesTest {

    private static final long QUIET = 1_000;

    private final RetainedMessages messages = new RetainedMessages(1_000);

    @Test
    void shouldLeaveATopicUnsettledUntilTheBrokerHasTheLatestRecord() {
        Retained first = RetainedRecord.kept("t", "", 1);
        messages.put(first, 0);
        assertThat(messages.due(QUIET - 1)).as("may still be written").isEmpty();
        messages.written("t", 500);
        assertThat(messages.due(QUIET)).as("written again").isEmpty();
        long at = 500 + QUIET;
        assertThat(messages.due(at)).containsOnlyKeys("t");
        assertThat(messages.get("t", at)).containsSame(first);

        messages.clear("t", at);
        messages.settled("t", at);
        assertThat(messages.due(at + QUIET)).as("cleared meanwhile").containsOnlyKeys("t");
        assertThat(messages.get("t", at)).isEmpty();
        messages.settled("t", at + QUIET);
        assertThat(messages.due(Long.MAX_VALUE)).isEmpty();
    }

    @Test
    void shouldLeaveTheBrokerWhatIsOnItsWayToKafka() {
        messages.put(RetainedRecord.kept("t", "", 1), 0);
        messages.writing("t");
        assertThat(messages.due(100 * QUIET)).isEmpty();
        messages.written("t", 100 * QUIET);
        assertThat(messages.due(101 * QUIET).keySet()).isEqualTo(Set.of("t"));
    }

    @Test
    void shouldCountTheMemoryOfWhatIsThere() {
        Retained expires = RetainedRecord.kept("t", "", 1, 10L);
        messages.put(expires, 0);
        long one = messages.bytes();
        assertThat(one).isEqualTo(Retained.bytes(expires.key(), expires.framed().length));
        messages.put(expires, 0);
        assertThat(messages.bytes()).as("replaced").isEqualTo(one);
        int rest = Math.toIntExact(1_000 - one - Retained.bytes(RetainedMessages.key("u"), 0));
        assertThat(messages.hasCapacity("u", rest)).isTrue();
        assertThat(messages.hasCapacity("u", rest + 1)).isFalse();
        assertThat(messages.hasCapacity("t", rest + 1))
                .as("in place of the other")
                .isTrue();

        long expired = expires.expiresAt();
        assertThat(messages.get("t", expired - 1)).isPresent();
        assertThat(messages.get("t", expired)).isEmpty();
        messages.expire(expired);
        assertThat(messages.bytes()).isZero();
    }
}
