package io.hereabouts.console.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.PlaceMembers;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RuleCostsTest {

    private static final ResolutionLimits LIMITS = new ResolutionLimits(3, Duration.ofSeconds(30));
    private static final String SITES = "sites: {geofences: {stages: [{categories: [site]}]}}";
    private static final String STOPS = "stops: {geofences: {stages: [{categories: [stop]}]}}";
    private static final String BOTH = "{stages: [{categories: [site, stop]}]}";
    private static final String UNKNOWN = "later: {geofences: {stages: [{references: [zone/1], categories: [site]}]}}";

    private final InMemoryWorld world = new InMemoryWorld(LIMITS);
    private long nanos;
    private Duration step = Duration.ZERO;

    @BeforeEach
    void fillWorld() throws Exception {
        world.apply(ChangeSet.upsert(Stream.of("site/1", "site/2", "stop/1", "stop/2")
                .map(RuleCostsTest::point)
                .toList()));
    }

    private static PhysicalEntity point(String id) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt("POINT (1 1)"),
                new TreeSet<>(Set.of(Category.of(id.substring(0, 4)))),
                EntityProperties.NONE);
    }

    @Test
    void shouldRefuseANeighborhoodThatExceedsALimit() throws Exception {
        assertThat(check("{}", collections("all: {geofences: " + BOTH + "}")))
                .isEqualTo("collections.all is too costly: $: neighborhood has 4 entities, the limit is 3");
        assertThat(check("{}", "subscriptions: {all: {neighborhood: " + BOTH + "}}"))
                .startsWith("subscriptions.all is too costly");
    }

    @Test
    void shouldRefuseAnAggregateWhosePlacesTogetherHaveTooManyMembers() throws Exception {
        String rule = "aggregates: {all: {for: {stages: [{categories: [site]}]},"
                + " members: {stages: [{references: ['{id}'], categories: [%s]}]}}}";

        assertThat(check("{}", rule.formatted("tree"))).isEmpty();
        assertThat(check("{}", rule.formatted("stop")))
                .startsWith("aggregates.all is too costly: $: the places and their members are more than 3");
    }

    @Test
    void shouldRefuseAnAggregateOnACollectionWithTooManyGeofences() throws Exception {
        InMemoryWorld large = new InMemoryWorld(ResolutionLimits.DEFAULT);
        large.apply(ChangeSet.upsert(IntStream.rangeClosed(0, PlaceMembers.MAX_PLACES)
                .mapToObj(number -> point("site/" + number))
                .toList()));
        String counted = collections(SITES) + "\naggregates: {vans: {collection: sites}}";

        assertThat(check("{}", counted)).as("the geofences count once").isEmpty();
        assertThat(check(new RuleCosts(large, ResolutionLimits.DEFAULT, () -> 0), collections(SITES), counted))
                .isEqualTo("aggregates.vans is too costly: $: has 50001 places, the limit is 50000");
    }

    @Test
    void shouldBlameTheNewRuleIfAllTogetherAreTooLarge() throws Exception {
        assertThat(check(collections(STOPS), collections(SITES, STOPS)))
                .startsWith("collections.sites is too costly: $: neighborhood has 2 entities, but the other rules");
    }

    @Test
    void shouldRefuseRulesThatTogetherTakeTooLong() throws Exception {
        step = Duration.ofSeconds(20);

        assertThat(check("{}", collections(SITES))).isEmpty();
        assertThat(check(collections(SITES), collections(SITES, UNKNOWN)))
                .contains("collections.later is too costly", "takes longer than 30000 ms");
    }

    @Test
    void shouldAcceptUnknownReferencesAndRulesThatHaveOutgrownTheLimit() throws Exception {
        assertThat(check(collections(SITES, STOPS), collections(SITES, STOPS, UNKNOWN)))
                .isEmpty();
    }

    private static String collections(String... rules) {
        return "collections: {" + String.join(", ", rules) + "}";
    }

    private String check(String before, String after) throws Exception {
        return check(new RuleCosts(world, LIMITS, () -> nanos += step.toNanos()), before, after);
    }

    private static String check(RuleCosts costs, String before, String after) throws Exception {
        return costs.check(
                        RuleSet.parse(before, DescriptorLimits.DEFAULT).neighborhoods(),
                        RuleSet.parse(after, DescriptorLimits.DEFAULT).neighborhoods())
                .map(Object::toString)
                .orElse("");
    }
}
