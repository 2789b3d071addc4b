package io.hereabouts.world.feed;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class WorldWriterTest {

    @Test
    void shouldNameTheSettingOnlyIfTheTopicHasOtherPartitions() {
        WorldWriter.requirePartitions("entities", 2, 2);
        WorldWriter.requirePartitions("entities", 0, 2);

        assertThatThrownBy(() -> WorldWriter.requirePartitions("entities", 2, 8))
                .hasMessageContaining("--set topics.partitions=2");
    }
}
