package io.hereabouts.model.geometry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Envelope;

final class NearBoxesTest {

    @Test
    void shouldMergeBoxesThatOverlapAndKeepTownsApart() {
        Random random = new Random(1);
        List<Envelope> boxes = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            double x = 20 * (i % 3) + random.nextDouble();
            double y = 20 * (i % 3) + random.nextDouble();
            boxes.add(new Envelope(x, x + 0.1, y, y + 0.1));
        }

        List<Envelope> merged = NearBoxes.merged(boxes);

        assertThat(boxes).allMatch(box -> merged.stream().anyMatch(larger -> larger.covers(box)));
        assertThat(merged).hasSizeLessThan(60).allMatch(box -> box.getWidth() < 2);
    }

    @Test
    void shouldLeaveScatteredPointsAlone() {
        List<Envelope> points = List.of(new Envelope(0, 0, 0, 0), new Envelope(1, 1, 2, 2), new Envelope(2, 2, 1, 1));

        assertThat(NearBoxes.merged(points)).containsExactlyInAnyOrderElementsOf(points);
    }
}
