package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests delivery accounting with two clients that subscribe to everything, one at QoS 0 and one at QoS 2. */
class FaultWindowTest {

    private final FaultWindow window = new FaultWindow(
            new Oracle(List.of(), List.of(Subscribed.plain("client-0", "#", 0), Subscribed.plain("client-1", "#", 2))),
            0);

    @Test
    void shouldAccountForEveryDeliveredCopy() {
        publish(1, 2);
        window.accepted(1, false);
        received(1, 0, 0, "a");
        received(1, 1, 2, "a");

        assertThat(window.isComplete()).isTrue();
        assertThat(window.violations()).isEmpty();
        assertThat(window.close(Map.of(), 0)).allSatisfy(totals -> {
            assertThat(totals.expected()).isEqualTo(totals.qos() == 1 ? 0 : 1);
            assertThat(totals.delivered()).isEqualTo(totals.expected());
            assertThat(totals.duplicates().total()).isZero();
        });
    }

    @Test
    void shouldMissWhatDidNotCome() {
        publish(1, 2);
        window.accepted(1, false);

        assertThat(window.isComplete()).isFalse();
        assertThat(window.missed()).singleElement().asString().contains("client-1");
        List<QosTotals> perQos = window.close(Map.of(new DropCounters.Drop("offline", 0), 1L), 0);
        assertThat(perQos.get(0).dropped()).containsExactly(Map.entry("offline", 1L));
        assertThat(perQos.get(2).unexplained()).isEqualTo(1);
    }

    @Test
    void shouldOweNothingOfWhatIsInDoubt() {
        publish(1, 2);
        window.inDoubt(1);

        assertThat(window.isComplete()).isTrue();
        assertThat(window.close(Map.of(), 0).get(2)).satisfies(totals -> {
            assertThat(totals.inDoubt()).isEqualTo(1);
            assertThat(totals.expected()).isZero();
            assertThat(totals.unexplained()).isZero();
        });
    }

    @Test
    void shouldClassifyDuplicatesByIdAndResend() {
        publish(1, 2);
        publish(2, 2);
        window.accepted(1, false);
        publish(3, 2);
        window.accepted(2, true);
        window.accepted(3, true);
        for (String id : List.of("a", "a", "b")) {
            received(1, 1, 2, id);
        }
        received(2, 1, 2, "c");
        received(2, 1, 2, "d");
        received(3, 1, 2, "e");
        received(3, 1, 2, "e");
        received(3, 1, 2, "e");

        assertThat(window.close(Map.of(), 0).get(2).duplicates()).isEqualTo(new QosTotals.DuplicateCounts(3, 1, 1));
    }

    @Test
    void shouldDetectViolationsOfOrderAndFilter() {
        publish(1, 2);
        publish(2, 2);
        received(2, 1, 2, "b");
        received(1, 1, 2, "a");
        received(3, 1, 2, "c");

        assertThat(window.violations())
                .hasSize(2)
                .anyMatch(line -> line.contains("order"))
                .anyMatch(line -> line.contains("nobody published"));
    }

    @Test
    void shouldFindWhatCameThoughItWasRefused() {
        publish(1, 2);
        window.refused(1);
        received(1, 1, 2, "a");

        assertThat(window.violations()).singleElement().asString().contains("refused");
    }

    @Test
    void shouldExplainWhatWasInAConnectionThatWasCutOnly() {
        publish(1, 0);
        window.accepted(1, false);
        long now = System.nanoTime();

        assertThat(window.missingQos0((client, published) -> client.equals("client-0") && published - now <= 0))
                .isEqualTo(1);
        assertThat(window.missingQos0((client, published) -> published - now > 0))
                .isZero();
        assertThat(window.close(Map.of(), 1).get(0)).satisfies(totals -> {
            assertThat(totals.dropped()).containsExactly(Map.entry("in_flight", 1L));
            assertThat(totals.unexplained()).as("the copy for the other client").isEqualTo(1);
        });
    }

    private void publish(int number, int qos) {
        window.publishing(new Published(String.valueOf(number), "publisher", "t", "e", qos));
    }

    private void received(int number, int client, int qos, String publicationId) {
        window.delivered(
                number, Delivered.of(String.valueOf(number), "client-" + client, List.of(), qos), publicationId);
    }
}
