package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EventTopicsTest {

    private static final String RULES = """
            collections: {sites: {geofences: {stages: [{categories: [site]}]}}}
            silence: {vans: {after: 60}}
            alarms: {full: {raise: 'payload.free < 5'}}
            """;

    private final EventTopics topics;

    EventTopicsTest() throws Exception {
        topics = new EventTopics(RuleSet.parse(RULES, DescriptorLimits.DEFAULT));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "#",
                "+/+",
                "sites/#",
                "sites/exit/#",
                "sites/+/site/12",
                "sites/enter/+/+",
                "+/silent",
                "vans/resumed/#",
                "full/raised"
            })
    void shouldMatchTheEventsOfTheRules(String events) {
        assertThat(topics.anyMatch(filter(events))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "stes/#, sites/#",
        "Site/entre/site/12, sites/enter/site/12",
        "+/slient, +/silent",
        "sites/enter, sites/enter/#",
        "sites/+, sites/+/#",
        "full, full/#",
        "sites/dwell/#,",
        "vans/silent/+,",
        "full/enter/#,",
        "customers/#,",
        "'',"
    })
    void shouldCorrectATopicFilterThatMatchesNothing(String events, @Nullable String meant) {
        assertThat(topics.anyMatch(filter(events))).isFalse();
        assertThat(topics.correct(filter(events)))
                .isEqualTo(Optional.ofNullable(meant).map(EventTopicsTest::filter));
    }

    private static TopicFilter filter(String events) {
        return TopicFilter.parse(TrackerTopics.EVENTS + events);
    }
}
