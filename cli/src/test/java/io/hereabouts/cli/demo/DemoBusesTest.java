package io.hereabouts.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.demo.DemoBuses.Bus;
import io.hereabouts.cli.demo.town.Town;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DemoBusesTest {

    @Test
    void shouldLetTwoBusesBunchUpInTheFirstMinuteAndStayTogether() {
        List<Bus> buses = DemoBuses.busesOf(Town.generate(Town.DEFAULT_SEED));
        Bus delayed = buses.get(1);
        Bus follower = buses.getLast();

        List<Double> metres = IntStream.range(0, 300)
                .mapToObj(second -> delayed.reportAt(second)
                        .location()
                        .distance(follower.reportAt(second).location()))
                .toList();

        assertThat(metres.get(0)).isGreaterThan(100);
        assertThat(metres.subList(0, 60)).anyMatch(distance -> distance < 50);
        assertThat(metres.subList(60, 300)).allMatch(distance -> distance < 80);
    }
}
