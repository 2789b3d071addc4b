package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IdleWebhooksTest {

    private static final String RULES =
            """
            collections: {sites: {geofences: {stages: [{categories: [site]}]}}}
            silence: {vans: {after: 60}}
            alarms: {full: {raise: 'payload.free < 5'}}
            webhooks: {hook: {events: '%s', url-file: hook}}
            """;

    @ParameterizedTest
    @CsvSource({
        "'#', 0",
        "sites/#, 0",
        "sites/exit/#, 0",
        "sites/+/site/12, 0",
        "sites/enter/+/+, 0",
        "+/silent, 0",
        "vans/resumed/#, 0",
        "full/raised, 0",
        "sites/enter, 1",
        "sites/dwell/#, 1",
        "stes/#, 1",
        "vans/silent/+, 1",
        "full/enter/#, 1",
        "full, 1"
    })
    void shouldReportAWebhookThatNoRuleCanCauseAnEventFor(String events, int problems) throws Exception {
        assertThat(IdleWebhooks.in(RuleSet.parse(RULES.formatted(events), DescriptorLimits.DEFAULT)))
                .hasSize(problems);
    }
}
