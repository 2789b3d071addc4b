package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.util.PrimitiveIterator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KafkaPortsTest {

    private final int first = Ports.free();
    private final int second = Ports.free();

    @Test
    void shouldChooseDifferentPortsWhenTheSamePortIsDrawnTwice() throws IOException {
        assertThat(KafkaPorts.choose(0, drawing(first, first, second))).isEqualTo(new KafkaPorts(first, second));
    }

    @Test
    void shouldNotGiveTheConfiguredPortToTheController() throws IOException {
        assertThat(KafkaPorts.choose(first, drawing(first, second))).isEqualTo(new KafkaPorts(first, second));
    }

    /** Returns a generator that draws these ports in this order, whatever range it is asked for. */
    private static RandomGenerator drawing(int... ports) {
        PrimitiveIterator.OfInt remaining = IntStream.of(ports).iterator();
        return new RandomGenerator() {
            @Override
            public int nextInt(int origin, int bound) {
                return remaining.nextInt();
            }

            @Override
            public long nextLong() {
                throw new UnsupportedOperationException();
            }
        };
    }
}
