package io.hereabouts.field.overlay.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.SimulatedGroup;
import io.hereabouts.field.overlay.SimulatedGroup.Node;
import io.hereabouts.field.overlay.VersionVector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ReplicateTest {
    private static SimulatedGroup group(long seed, String... ids) {
        Random random = new Random(seed);
        SimulatedGroup group = new SimulatedGroup(seed, node -> new Replicate(node.journal, node, node, random, 200));
        List.of(ids).forEach(group::add);
        return group;
    }

    /**
     * Returns an invariant that asserts that every journal receives the publications of each run in order, without gaps
     * or duplicates.
     */
    private static Runnable inOrderAndOnce(SimulatedGroup group) {
        Map<String, Integer> checked = new HashMap<>();
        Map<String, VersionVector> last = new HashMap<>();
        return () -> group.nodes.values().forEach(node -> {
            List<Entry> all = node.journal.publications();
            VersionVector seen = last.computeIfAbsent(node.id, none -> new VersionVector());
            for (Entry entry : all.subList(checked.getOrDefault(node.id, 0), all.size())) {
                assertThat(entry.counter()).isEqualTo(seen.get(entry.run()) + 1);
                seen.advance(entry.run(), entry.counter());
            }
            checked.put(node.id, all.size());
        });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldBringEverythingEverywhereOnceAndInOrder(int seed) {
        SimulatedGroup group = group(seed, "a", "b", "c", "d", "e", "f", "g");
        group.invariants = inOrderAndOnce(group);
        group.loss = 0.2;
        List<Entry> published = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            switch (group.random.nextInt(12)) {
                case 0 -> group.link(group.any().id, group.any().id);
                case 1 -> group.oneWay(group.any().id, group.any().id);
                case 2, 3, 4 -> group.cut(group.any().id, group.any().id);
                case 5 -> group.any().protocol.subscribe("s" + step % 3, Set.of(Filter.of("t/" + step, "")));
                case 6 -> group.restart(group.any());
                default -> published.add(group.any().publish("t"));
            }
            group.run(200);
        }
        group.link("a", "b", "c", "d", "e", "f", "g");
        group.run(60_000);

        for (Node node : group.nodes.values()) {
            assertThat(node.journal.publications()).containsExactlyInAnyOrderElementsOf(published);
            assertThat(node.journal.states(""))
                    .isEqualTo(group.node("a").journal.states(""));
            assertThat(node.lost).isZero();
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, 25);
    }

    @Test
    void shouldCarryEntriesBetweenEdgesThatNeverMeet() {
        SimulatedGroup group = group(1, "a", "courier", "b");
        Entry entry = group.node("a").publish("t");
        group.link("a", "courier");
        group.run(2_000);
        group.cutAll();
        group.link("courier", "b");
        group.run(4_000);

        assertThat(group.node("b").journal.publications()).containsExactly(entry);
    }

    @Test
    void shouldLinkTwoBusyClustersThatHaveEquallyMuch() {
        SimulatedGroup group = group(1, "a", "b", "c", "d");
        group.link("a", "b");
        group.link("c", "d");
        group.run(3_000);
        group.link("b", "c");
        for (int i = 0; i < 60; i++) {
            group.node("a").publish("t");
            group.node("d").publish("t");
            group.run(100);
        }

        assertThat(group.node("a").journal.publications()).hasSizeGreaterThan(100);
    }

    @Test
    void shouldSendEachEntryAboutOnceToEachEdgeOfAFullMesh() {
        SimulatedGroup group = group(1, "a", "b", "c", "d", "e", "f");
        group.nodes.keySet().forEach(one -> group.nodes.keySet().forEach(other -> group.link(one, other)));
        for (int i = 0; i < 200; i++) {
            group.any().publish("t");
            group.run(500);
        }

        assertThat(group.sent).hasSizeLessThan(200 * 5 * 3 / 2);
    }

    @Test
    void shouldTakeOnlyStateWhileFullAndTheRestLater() {
        SimulatedGroup group = group(1, "a");
        AtomicBoolean full = new AtomicBoolean();
        Node b = group.add("b", new MemoryJournal(2) {
            @Override
            public boolean isFull() {
                return full.get();
            }
        });
        group.link("a", "b");
        group.run(2_000);
        full.set(true);
        Entry entry = group.node("a").publish("t");
        group.node("a").protocol.subscribe("s", Set.of(Filter.of("t", "x")));
        group.run(3_000);
        assertThat(b.journal.publications()).isEmpty();
        assertThat(b.elsewhere).containsEntry("s", Set.of(Filter.of("t", "x")));

        full.set(false);
        group.run(500);
        assertThat(b.journal.publications()).containsExactly(entry);
    }

    @Test
    void shouldRenewALinkThatOnlyItsOtherEndHasGivenUp() {
        SimulatedGroup group = group(1, "a", "b", "c");
        group.link("b", "a", "c");
        group.run(5_000);
        group.node("a").protocol.linkDown("b", List.of());

        Entry entry = group.node("c").publish("t");
        group.run(10_000);

        assertThat(group.node("b").journal.publications()).containsExactly(entry);
    }

    @Test
    void shouldCountWhatAPeerHasDeleted() {
        SimulatedGroup group = group(1, "b");
        Node a = group.add("a", new MemoryJournal(2) {
            @Override
            public @Nullable Stored next(int run, long counter) {
                return super.next(run, Math.max(counter, 3));
            }

            @Override
            public long deletedUpTo(int run) {
                return 3;
            }
        });
        IntStream.range(0, 5).forEach(i -> a.publish("t"));
        group.link("a", "b");
        group.run(2_000);

        assertThat(group.node("b").journal.publications())
                .extracting(Entry::counter)
                .containsExactly(4L, 5L);
        assertThat(group.node("b").lost).isEqualTo(3);
    }
}
