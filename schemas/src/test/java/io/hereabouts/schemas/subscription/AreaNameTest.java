package io.hereabouts.schemas.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AreaNameTest {

    private static Constraint parse(Map<String, String> properties) {
        ConstraintParser.Result result = new ConstraintParser(DescriptorLimits.DEFAULT, UserPropertyNames.DEFAULT)
                .parse(name -> Stream.ofNullable(properties.get(name)).toList());
        assertThat(result).isInstanceOf(ConstraintParser.Valid.class);
        return ((ConstraintParser.Valid) result).constraint();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        AROUND (bus/7, 500)               | around(bus/7,500)
        ENTITY (site/depot)               | site/depot
        CIRCLE (13.4000001 52.5, 300)     | circle(13.4,52.5,300)
        AROUND (500)                      | around(500)
        POLYGON ((0 0, 2 0, 2 1, 0 0))    | polygon(1,0.5)
        """)
    void shouldNameEventsAfterTheGeofence(String geofence, String name) {
        assertThat(parse(Map.of("geofence", geofence, "detect", "enter")).nameInEvents())
                .isEqualTo(name);
    }

    @Test
    void shouldNameEventsAfterTheReferencesOfAMovingStage() {
        String descriptor = """
                {"stages": [{"categories": ["road/major"]},
                            {"from": [0], "moving": true, "where": {"relation": "dwithin", "distance": 30}}],
                 "select": [1]}""";

        assertThat(parse(Map.of("neighborhood", descriptor, "detect", "enter")).nameInEvents())
                .isEqualTo("road/major");
    }

    @Test
    void shouldPreferTheNameThatTheClientChose() {
        assertThat(parse(Map.of("geofence", "AROUND (5)", "geofence-id", "me", "detect", "enter"))
                        .nameInEvents())
                .isEqualTo("me");
    }

    @Test
    void shouldKeepSubscriptionsToTheSameAreaApart() {
        assertThat(parse(Map.of("geofence", "AROUND (5)", "detect", "enter")).name())
                .isNotEqualTo(parse(Map.of("geofence", "AROUND (5)", "detect", "exit"))
                        .name());
    }
}
