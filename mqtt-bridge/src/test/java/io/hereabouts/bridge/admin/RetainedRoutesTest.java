package io.hereabouts.bridge.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Geometry;

class RetainedRoutesTest {

    /** A square with a small bump and a small hole, and a small island. */
    private static final Area AREA = (Area) GeofenceCodec.read("""
            MULTIPOLYGON (((0 0, 1 0, 1 1, 0.5 1.001, 0 1, 0 0), (0.5 0.5, 0.501 0.5, 0.501 0.501, 0.5 0.5)),
              ((2 0, 2.001 0, 2.001 0.001, 2 0)))""");

    @ParameterizedTest
    @CsvSource({"0.00001, 14", "0.01, 5", "10, 5"})
    void shouldLeaveOutSmallDetailsButNeverTheWholeArea(double tolerance, int vertices) {
        Geometry outline = GeometryCodec.readWkt(RetainedRoutes.outline(AREA, tolerance));

        assertThat(outline.getGeometryType()).endsWith("Polygon");
        assertThat(outline.getNumPoints()).isEqualTo(vertices);
        assertThat(outline.getArea()).isGreaterThanOrEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"true, 7", "false, 7", "true, 25000"})
    void shouldClearAllSelectedMessagesWithBoundedWorkForEachRequest(boolean isOneTopic, int oneIn) {
        NavigableMap<RetainedKey, Boolean> retained = new TreeMap<>(RetainedKey.ORDER);
        for (int i = 0; i < 5 * RetainedRoutes.MAX_EXAMINED; i++) {
            retained.put(new RetainedKey(isOneTopic ? "signs" : "signs/" + i, "sign/" + i), i % oneIn == 0);
        }
        long others =
                retained.values().stream().filter(isSelected -> !isSelected).count();

        assertThat(clear(retained)).isLessThanOrEqualTo(RetainedRoutes.MAX_EXAMINED + 1);

        assertThat(retained).hasSize((int) others).doesNotContainValue(true);
    }

    @Test
    void shouldGetPastMessagesThatACursorCannotTellApart() {
        NavigableMap<RetainedKey, Boolean> retained = new TreeMap<>(RetainedKey.ORDER);
        String topic = "a".repeat(600);
        for (int i = 0; i < RetainedRoutes.MAX_EXAMINED + 5; i++) {
            retained.put(new RetainedKey(topic, "sign/" + i), false);
        }
        retained.put(new RetainedKey("b", "sign/1"), true);

        clear(retained);

        assertThat(retained.values()).containsOnly(false);
    }

    /** Removes the keys whose value is true, and returns the most messages that one request has read. */
    private static int clear(NavigableMap<RetainedKey, Boolean> retained) {
        int most = 0;
        String after = "";
        for (int requests = 0; after != null; requests++) {
            assertThat(requests).isLessThan(20);
            var read = new AtomicInteger();
            Paging.Page<RetainedKey> page = RetainedRoutes.select(
                    first -> retained.tailMap(first).keySet().stream().peek(_ -> read.incrementAndGet()),
                    key -> key,
                    retained::get,
                    after);
            page.items().forEach(retained::remove);
            after = page.next() == null
                    ? null
                    : Paging.Cursor.parse(page.next()).key();
            most = Math.max(most, read.get());
        }
        return most;
    }
}
