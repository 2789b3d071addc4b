package io.hereabouts.rules;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class RuleSetTest {

    @Test
    void shouldDetectEnterAndExitOnAllTopicsByDefault() throws Exception {
        CollectionRule rule = RuleSet.parse(
                        "collections: {zones: {geofences: {stages: [{categories: [zone]}]}}}", DescriptorLimits.DEFAULT)
                .collections()
                .get(0);

        assertThat(rule.detection().canonicalText()).isEqualTo("exit,enter 0 20");
        assertThat(rule.topic().value()).isEqualTo("#");
    }

    static Stream<Arguments> refusedDocuments() {
        String tooMany = IntStream.rangeClosed(0, 100)
                .mapToObj(i -> "r" + i + ": {after: 1}")
                .collect(joining(","));
        return Stream.of(
                arguments("# nothing", "the document is empty; write {} to remove all rules"),
                arguments("#".repeat(600_000), "the document is larger than 524288 bytes"),
                arguments("silence:\n  a: {after: &t 5}\n  b: {after: *t}", "line 3: YAML aliases are not supported"),
                arguments("publish: []\n---\nsilence: {}", "line 3: a second YAML document begins"),
                arguments("publish: " + "[".repeat(100), "line 1: is nested deeper than 64 levels"),
                arguments(
                        "publish: [{topic: a, entity: '" + "{text}".repeat(17) + "'}]",
                        "line 1: publish[0].entity: has 17 variables"),
                arguments(
                        "publish: [{topic: a, time: /t, time-format: '" + "[".repeat(30_000) + "y'}]",
                        "line 1: publish[0].time-format: expected a pattern of at most"),
                arguments("k".repeat(300) + ": 1", "line 1: has a key of more than 256 characters"),
                arguments("silence: {" + tooMany + "}", "line 1: silence: has 101 entries, expected at most 100"),
                arguments(
                        "publish:\n- {topic: 'a/{username}'}\n- {topic: 'a/{x}'}\n- {topic: 'a/+'}",
                        "line 4: publish[2].topic: never applies, because publish[1] matches the same topic names"),
                arguments(
                        "alarms: {a: {topic: 'gps/{id}', raise: 'true'}}", "line 1: alarms.a.topic: has a placeholder"),
                arguments(
                        "collections: {a: {geofences: {moving: 'b*'}, distance: 5, payload: [/speed]}}",
                        "line 1: collections.a.payload: has '/speed'"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("refusedDocuments")
    void shouldRefuseADocumentThatIsTooLargeOrWouldBeMisread(String yaml, String reason) {
        assertThatThrownBy(() -> RuleSet.parse(yaml, DescriptorLimits.DEFAULT))
                .isInstanceOf(InvalidDocumentException.class)
                .hasMessageStartingWith(reason);
    }

    @Test
    void shouldReadJsonWithTabsAndEscapedSlashes() throws Exception {
        String json = "{\n\t\"silence\": {\n\t\t\"vans\":{\"after\":5,\t\"topic\":\"fleet\\/#\"}\n\t}\n}";

        assertThat(RuleSet.parse(json, DescriptorLimits.DEFAULT)
                        .silenceRules()
                        .get(0)
                        .topic()
                        .value())
                .isEqualTo("fleet/#");
    }

    @Test
    void shouldRefuseMovingGeofencesThatCouldNotWork() {
        String yaml = """
                collections:
                  a: {geofences: {moving: 'truck/#'}, distance: 50}
                  b: {geofences: {moving: '*/7'}, distance: 50}
                  c: {geofences: {moving: 'truck/*'}}
                  d: {geofences: {moving: 'truck/*', stages: []}, distance: 50, properties: [driver]}
                """;

        assertThatThrownBy(() -> RuleSet.parse(yaml, DescriptorLimits.DEFAULT))
                .hasMessageContainingAll(
                        "line 2: collections.a.geofences.moving: expected an entity id, or a prefix followed by '*'",
                        "line 3: collections.b.geofences.moving: expected an entity id",
                        "line 4: collections.c.distance: expected a number above 0",
                        "line 5: collections.d.geofences.stages: unknown key",
                        "line 5: collections.d.properties: moving geofences have no properties");
    }

    @Test
    void shouldReportEveryErrorWithItsLine() {
        String yaml = """
                collections:
                  a/b:
                    geofences: {stages: [{categories: [site], where: nearby}]}
                    distance: -5
                    topic: 'fleet/#/gps'
                    detect: enter,dwell
                    hysterisis: 5
                  buses:
                    geofences: {stages: [{references: [road/1], moving: true}]}
                    detect: arrive
                silence:
                  vans: {after: 5m}
                  events: {topic: '$hereabouts/#'}
                """;

        assertThatThrownBy(() -> RuleSet.parse(yaml, DescriptorLimits.DEFAULT))
                .isInstanceOf(InvalidDocumentException.class)
                .hasMessageContainingAll(
                        "line 2: collections.a/b: expected a name",
                        "line 3: collections.a/b.geofences: $.stages[0]",
                        "line 4: collections.a/b.distance: is '-5', expected meters",
                        "line 5: collections.a/b.topic: topic filter has '#' at index 6",
                        "line 2: collections.a/b.dwell: is missing",
                        "line 7: collections.a/b.hysterisis: unknown key",
                        "line 9: collections.buses.geofences: has a moving stage",
                        "line 10: collections.buses.detect: unknown event 'arrive'",
                        "line 12: silence.vans.after: is '5m', expected seconds from 1",
                        "line 13: silence.events.topic: begins with '$'",
                        "line 13: silence.events.after: is missing");
    }

    @Test
    void shouldListTheEntitiesOfASilenceRuleAmongTheNeighborhoodsToCheck() throws Exception {
        String yaml = "silence: {vans: {after: 9}, meters: {after: 9, entities: {stages: [{categories: [meter]}]}}}";

        assertThat(RuleSet.parse(yaml, DescriptorLimits.DEFAULT).neighborhoods())
                .extracting(RuleNeighborhood::name)
                .containsExactly("meters");
    }

    @Test
    void shouldExplainMistakesInAlarmsDistancesAndEntities() {
        String yaml = """
                collections:
                  zones: {geofences: {stages: [{categories: [zone]}]}, distance: properties.radius}
                  sites: {geofences: {stages: [{categories: [site]}]}, distance: 50 m}
                silence:
                  meters: {after: 9, entities: {stages: [{references: [road/1], moving: true}]}}
                alarms:
                  a: {raise: 'speed > 50', clear: 'payload.speed = 0', for: 1m}
                  b: {raise: 'payload.speed > double(geofence.limit)'}
                  c: {collection: zone, raise: 'payload.speed > geofence.limit + 1'}
                  d: {clear: 'true'}
                """;

        assertThatThrownBy(() -> RuleSet.parse(yaml, DescriptorLimits.DEFAULT))
                .hasMessageContainingAll(
                        "line 2: collections.zones.distance: expected a number but found 'string'",
                        "line 3: collections.sites.distance: is '50 m', expected meters",
                        "line 5: silence.meters.entities: has a moving stage",
                        "line 7: alarms.a.raise: column 1: undeclared reference to 'speed'",
                        "line 7: alarms.a.clear: column 15: '=' is not an operator",
                        "line 7: alarms.a.for: is '1m', expected seconds",
                        "line 8: alarms.b.raise: uses the variable geofence, which needs the key 'collection'",
                        "line 9: alarms.c.collection: the alarm needs the collection 'zone', which is not in",
                        "line 9: alarms.c.raise: column 32: found no matching overload",
                        "line 10: alarms.d.raise: is missing");
        assertThatThrownBy(() -> RuleSet.parse(
                        "collections: {a: {geofences: {moving: 'bus/*'}, distance: size(id)}}",
                        DescriptorLimits.DEFAULT))
                .hasMessageContaining("collections.a.distance: expected a number above 0, the radius");
    }

    @Test
    void shouldRefuseExpressionsThatAreTooCostlyAloneOrTogether() throws Exception {
        String costly = "{raise: \"text.matches('[ab]{240}c')\"}";
        String four = "alarms: {a: %1$s, b: %1$s, c: %1$s, d: %1$s".formatted(costly);
        String distance = "collections: {a: {geofences: {stages: [{categories: [site]}]},"
                + " distance: \"id.matches('[ab]{99}') ? 1 : 2\"}}";

        assertThat(RuleSet.parse(four + "}", DescriptorLimits.DEFAULT).alarms()).hasSize(4);
        assertThatThrownBy(() -> RuleSet.parse(four + ", e: " + costly + "}", DescriptorLimits.DEFAULT))
                .hasMessageContaining("line 1: alarms: the alarms together may read a message");
        assertThatThrownBy(() -> RuleSet.parse(four.replace("240", "900") + "}", DescriptorLimits.DEFAULT))
                .hasMessageContaining("alarms.a.raise: column");
        assertThatThrownBy(() -> RuleSet.parse(distance, DescriptorLimits.DEFAULT))
                .hasMessageContaining("collections.a.distance: the expression may read an entity");
    }
}
