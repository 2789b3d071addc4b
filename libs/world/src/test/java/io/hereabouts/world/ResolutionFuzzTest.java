package io.hereabouts.world;

import static io.hereabouts.world.WorldFixture.entity;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.testkit.fuzz.InputLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes descriptors. Any text must be either refused or resolved, with bounded memory and not long after the deadline.
 */
class ResolutionFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(5), 512 << 20);
    private static final InMemoryWorld WORLD = new InMemoryWorld(new ResolutionLimits(100, Duration.ofMillis(100)));

    /** The work budget for testing a location. It is lower than on an edge, so that the fuzzer tries more inputs. */
    private static final long STEPS = 1_000_000;

    @BeforeAll
    static void fillWorld() throws Exception {
        WORLD.apply(ChangeSet.upsert(List.of(
                entity("zone", "a", HostileGeometries.ZONE),
                entity("roads", "a", "MULTILINESTRING((0 0,4 4),(4 4,9 1),(170 1,180 1))"),
                entity("island", "a", "MULTIPOLYGON(((179 0,180 0,180 3,179 0)),((-180 0,-179 0,-180 3,-180 0)))"),
                entity("points", "a", "MULTIPOINT(0 90,4 4)"),
                entity("bus", "a", "GEOMETRYCOLLECTION EMPTY"),
                entity("river", "b", HostileGeometries.serpentine(2_000)))));
    }

    static Stream<byte[]> seeds() {
        String relations = "'where':{'or':[{'relation':'crosses'},{'relation':'relate','pattern':'*****F*F*'}]}";
        String distance = "'where':{'not':{'relation':'dwithin','distance':446767}}";
        return Stream.concat(
                        HostileGeometries.all().stream(),
                        Stream.of(
                                "GEOMETRYCOLLECTION(POINT(20 1),LINESTRING(179 1,-179 2),POLYGON((0 0,5 0,5 5,0 0)))"))
                .flatMap(wkt -> Stream.of(
                                "'categories':['" + (wkt.length() > 5_000 ? "b','a" : "a") + "']," + relations,
                                "'categories':['a']," + distance + "},{'from':[0],'categories':['a'],'match':'all'",
                                "'moving':true," + relations)
                        .map(rest -> "{'stages':[{'references':[{'wkt':'" + wkt + "'},'bus']," + rest + "}]}"))
                .map(text -> text.replace('\'', '"').getBytes(UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldBoundTheCost(byte[] input) {
        LIMITS.check(() -> {
            try {
                NeighborhoodDescriptor descriptor = WorldFixture.PARSER.parse(new String(input, UTF_8));
                Resolution resolution = WORLD.resolve(
                        descriptor, UnknownReferences.REFUSE, moving -> Optional.of(new Location(180, 1)));
                if (descriptor.movingStage().isPresent()) {
                    AreaCodec.read(AreaCodec.write(descriptor, resolution.movingReferences()))
                            .isCrossedBy(
                                    new Location(0, 0),
                                    new Location(180, 2),
                                    WorkBudget.UNLIMITED.limitedTo(STEPS, "too costly"));
                }
            } catch (InvalidDescriptorException | UnresolvableException | TooComplexException expected) {
                // A refusal is a valid outcome.
            }
        });
    }
}
