package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import org.junit.jupiter.api.Test;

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

    @Test
    void shouldReportEveryErrorWithItsLine() {
        String yaml =
                """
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
}
