package io.hereabouts.schemas.geometry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes geofences and locations. Any text must be either refused, or read, stored and tested in bounded time and
 * memory.
 */
class GeofenceFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(3), 256 << 20);
    private static final List<Location> TRACK = List.of(
            new Location(0, 0), new Location(4, 5), new Location(179, 1), new Location(-180, 2), new Location(0, 90));

    static Stream<byte[]> seeds() {
        return Stream.concat(
                        HostileGeometries.all().stream(),
                        Stream.of(
                                "CIRCLE (0 90, 446000)",
                                "ENVELOPE (179, -179, 1, -1)",
                                "AROUND (5)",
                                "AROUND (bus (7), 1, 1e300)",
                                "AROUND (" + ", ".repeat(16_000) + "5)",
                                "ENTITY (zone/1)",
                                "SRID=4326;MULTIPOLYGON Z(((0 0 1,1 0 1,1 1 1,0 0 1)),EMPTY)",
                                "POLYGON((-180 80,0 70,180 80,180 90,-180 90,-180 80))",
                                "{\"type\":\"Polygon\",\"coordinates\":[[[179,0],[-179,0],[180,3],[179,0]]]}",
                                "{\"_type\":\"location\",\"lon\":1,\"lat\":2,\"acc\":3,\"tst\":4}",
                                "geo:52.5,13.4;u=20",
                                "geo:" + "1".repeat(16_000) + "," + "1".repeat(16_000) + ",",
                                "POINT (0." + "1".repeat(32_000) + " 0)",
                                "{\"a\":" + "[".repeat(32_000),
                                "#" + ")".repeat(1_500) + "\n" + "GEOMETRYCOLLECTION(".repeat(1_500) + "POINT(0 0)"
                                        + ")".repeat(1_500)))
                .map(text -> text.getBytes(UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldBoundTheCost(byte[] input) {
        String text = new String(input, UTF_8);
        LIMITS.check(() -> {
            unlessRefused(() -> GeofenceCodec.readReport(text));
            unlessRefused(() -> GeofenceCodec.readSent(text)).ifPresent(GeofenceFuzzTest::use);
        });
    }

    private static <T> Optional<T> unlessRefused(Supplier<T> reader) {
        try {
            return Optional.of(reader.get());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static void use(Geofence sent) {
        Geofence stored = GeofenceCodec.read(GeofenceCodec.write(sent));
        if (stored instanceof Geofence.AroundEntity around) {
            stored = AreaCodec.read(AreaCodec.write(around, TRACK.get(2).point()));
        }
        if (stored instanceof Area area) {
            Region.of(area);
            WorkBudget budget = WorkBudget.forOneLocation();
            try {
                for (int i = 1; i < TRACK.size(); i++) {
                    area.isNear(TRACK.get(i), 446_000, budget);
                    area.isCrossedBy(TRACK.get(i - 1), TRACK.get(i), budget);
                }
            } catch (TooComplexException expected) {
                // This is a valid outcome, after which an edge would end the subscriber's session.
            }
        }
    }
}
