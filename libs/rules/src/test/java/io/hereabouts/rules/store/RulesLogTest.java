package io.hereabouts.rules.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RulesLogTest {

    private static final String VANS = "silence: {vans: {after: 5}}";

    private final RulesLog log = new RulesLog();

    @Test
    void shouldLetTheFirstOfTwoWritersWin() {
        log.apply(record("1|ann", "first"));
        log.apply(record("1|bob", "second"));
        log.apply(record("not a version", "third"));

        assertThat(log.versions()).extracting(RulesVersion::text).containsExactly("first");
        assertThat(log.versionOf("1|bob")).isEmpty();
        assertThat(log.obsolete()).containsExactly("1|bob");
    }

    /** Writers have stale versions, some die before their tombstones, and Kafka compacts at any time. */
    @Test
    void shouldShowEveryReaderTheSameVersionsWhateverIsCompacted() {
        Random random = new Random(70);
        List<ConsumerRecord<byte[], byte[]>> topic = new ArrayList<>();
        for (int step = 0; step < 500; step++) {
            long base = Math.max(0, log.newest().number() - (random.nextBoolean() ? 0 : random.nextInt(30)));
            topic.add(record(RulesLog.keyAfter(base), "step " + step));
            log.apply(topic.getLast());
            for (String key : random.nextInt(4) == 0 ? List.<String>of() : log.obsolete()) {
                if (random.nextBoolean()) {
                    topic.removeIf(each -> new String(each.key(), UTF_8).equals(key));
                }
                topic.add(record(key, null));
                log.apply(record(key, null));
            }

            RulesLog late = new RulesLog();
            topic.forEach(late::apply);
            assertThat(late.versions()).isEqualTo(log.versions());
        }
        assertThat(log.versions()).hasSize(RulesLog.KEPT_VERSIONS);
        assertThat(log.obsolete()).hasSizeLessThan(5);
    }

    @Test
    void shouldUseTheNewestValidVersionAndSayWhy() {
        log.apply(record("1|a", "{}"));
        log.apply(record("2|a", VANS));
        log.apply(record("3|a", "[".repeat(100_000)));
        log.apply(record("4|a", VANS + "\nof-a-later-release: {}"));

        RulesInUse used = RulesInUse.NONE.next(log.versions(), DescriptorLimits.DEFAULT);

        assertThat(used.version().number()).isEqualTo(2);
        assertThat(used.rules().silenceRules()).hasSize(1);
        assertThat(used.refusal().orElseThrow()).startsWith("version 4 is invalid: line 2: of-a-later-release");
    }

    @Test
    void shouldKeepTheRulesInUseIfNoVersionIsValid() {
        log.apply(record("1|a", VANS));
        RulesInUse used = RulesInUse.NONE.next(log.versions(), DescriptorLimits.DEFAULT);
        List<RulesVersion> invalid = List.of(new RulesVersion(30, "\0", "", 0, Map.of(), Optional.empty()));

        assertThat(used.next(invalid, DescriptorLimits.DEFAULT).rules()).isSameAs(used.rules());
        assertThat(RulesInUse.NONE.next(invalid, DescriptorLimits.DEFAULT).rules())
                .isSameAs(RuleSet.NONE);
    }

    @Test
    void shouldApplyTheRulesOfAnEarlierReleaseToAllMessages() {
        log.apply(record("1|a", VANS));

        assertThat(log.newest().rules()).isEqualTo(Map.of("silence.vans", 0L));
    }

    private static ConsumerRecord<byte[], byte[]> record(String key, @Nullable String text) {
        return new ConsumerRecord<>("rules", 0, 0, key.getBytes(UTF_8), text == null ? null : text.getBytes(UTF_8));
    }
}
