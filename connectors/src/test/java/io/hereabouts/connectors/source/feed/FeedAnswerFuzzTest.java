package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.rules.guess.ListRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the answers of HTTP feeds. A mapping finds an answer unusable, or makes a publication of each item. */
class FeedAnswerFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(8), 1L << 30);
    private static final long NOW = 1_709_288_100_000L;
    private static final List<RowMapping> MAPPINGS = new ArrayList<>();

    @BeforeAll
    static void parseMappings() throws InvalidDocumentException {
        for (ListRule rule : ListRule.all()) {
            MAPPINGS.add(RowMapping.parseForFeed(rule.mapping()));
        }
        MAPPINGS.add(RowMapping.parseForFeed("""
                each: /features
                to: warnings
                entity: 'warning/{item.id}'
                location: {geometry: item.geometry}
                geofence: '{item.geometry}'
                expires: item.end
                """));
    }

    static Stream<Arguments> seeds() {
        return Stream.of(
                        "{'last_updated':1709288100,'data':{'stations':[{'station_id':7,'num_bikes_available':4}]}}",
                        "{'last_updated':1e308,'data':{'bikes':[{'bike_id':'\\ud800','lon':1e400,'lat':1}]}}",
                        "{'data':{'vehicles':[{'vehicle_id':'v','last_reported':'+999999999-12-31T23:59:59Z'}]}}",
                        "{'data':{'bikes':[" + "{},".repeat(3_000) + "7]}}",
                        feature("'Polygon','coordinates':[[[0,0],[1,0],[1,1],[0,0]]]"),
                        feature("'Polygon','coordinates':[[" + "[0,0],[1,1],[1,0],[0,1],".repeat(10_000) + "[0,0]]]"),
                        feature("'Polygon','coordinates':[[[-1e308,-1e308],[1e308,1e308],[1e308,0],[-1e308,-1e308]]]"),
                        feature("'Polygon','coordinates':[[[0,0],[1e400,1e400],[1,-1e400],[0,0]]]"),
                        feature("'MultiPolygon','coordinates':[[],[[]],[[[1,1],[1,1],[1,1],[1,1]]]]"),
                        feature("'LineString','coordinates':[[-1e308,0],[1e308,1]]"),
                        feature("'MultiLineString','coordinates':[[],[[1,1],[1,1]],[]]"),
                        feature("'GeometryCollection','geometries':[{'type':'Polygon','coordinates':[]},"
                                + "{'type':'Point','coordinates':[1,2]}]"))
                .map(json -> arguments((Object) json.replace('\'', '"').getBytes(UTF_8)));
    }

    private static String feature(String geometry) {
        return "{'type':'FeatureCollection','features':[{'type':'Feature','id':1,'end':1709299100,"
                + "'properties':{'a':1},'geometry':{'type':" + geometry + "}}]}";
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrListAnAnswerWithinLimits(byte @NotNull @WithLength(max = 1 << 20) [] answer) {
        for (RowMapping mapping : MAPPINGS) {
            LIMITS.check(() -> {
                try {
                    for (FeedItem item :
                            FeedListing.of(mapping, answer, NOW).items().values()) {
                        assertThat(item.publication(
                                        mapping,
                                        FeedMark.CHANGE,
                                        NOW,
                                        item.payloadWithNulls(List.of("lost")),
                                        UserPropertyNames.DEFAULT,
                                        NOW))
                                .isNotNull();
                    }
                } catch (FeedListing.UnusableException refused) {
                    assertThat(refused.getMessage()).isNotEmpty();
                }
            });
        }
    }
}
