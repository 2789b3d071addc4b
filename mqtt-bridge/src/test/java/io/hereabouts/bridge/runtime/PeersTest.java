package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EdgeCheckpoint;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PeersTest {

    private final ScriptedPeers cluster = new ScriptedPeers("a");
    private final Peers peers = cluster.peers();

    @Test
    void shouldCountSilenceInItsOwnRounds() {
        cluster.rounds(100);
        cluster.checkpoint("b", checkpoint -> checkpoint);

        cluster.rounds(3);
        assertThat(peers.isResponsive("b")).isTrue();

        cluster.rounds(1);
        assertThat(peers.isResponsive("b")).isFalse();
        assertThat(peers.isSilent("b", Duration.ofSeconds(4))).isFalse();
        assertThat(peers.isResponsive("a")).isTrue();

        cluster.checkpoint("b", checkpoint -> checkpoint);
        assertThat(peers.isResponsive("b")).isTrue();
    }

    @Test
    void shouldTakeAnotherEdgeThatHasStoppedForDownButNotYetSilent() {
        cluster.checkpoint("a", checkpoint -> checkpoint.setStopped(true));
        cluster.checkpoint("b", checkpoint -> checkpoint.setStopped(true));

        assertThat(peers.isDown("b", Duration.ofHours(1))).isTrue();
        assertThat(peers.isSilent("b", Duration.ofHours(1))).isFalse();
        assertThat(peers.isDown("a", Duration.ZERO)).isFalse();
    }

    @Test
    void shouldChooseExactlyOneOfTheResponsiveEdgesThatCanDoATask() {
        ScriptedPeers other = new ScriptedPeers("b");
        for (ScriptedPeers view : List.of(cluster, other)) {
            view.checkpoint("silent", checkpoint -> checkpoint);
            view.rounds(10);
            view.checkpoint("a", checkpoint -> checkpoint);
            view.checkpoint("b", checkpoint -> checkpoint);
            view.checkpoint("unable", checkpoint -> checkpoint.setRead(1));
        }
        Predicate<EdgeCheckpoint> can = checkpoint -> checkpoint.getRead() == 0;

        assertThat(LongStream.range(0, 100))
                .allMatch(task -> peers.isChosen(task, can) != other.peers().isChosen(task, can))
                .filteredOn(task -> peers.isChosen(task, can))
                .hasSizeBetween(25, 75);
    }
}
