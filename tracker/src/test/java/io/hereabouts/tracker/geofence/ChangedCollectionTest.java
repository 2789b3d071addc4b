package io.hereabouts.tracker.geofence;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a collection that follows the changes of a world model with one that is resolved from all entities. */
class ChangedCollectionTest {

    private static final int SITES = 120;

    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
    private final Random random = new Random(7);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{stages: [{categories: [site]}]}, distance: 9000, properties: [rare]",
                "{stages: [{categories: [site]}]}, distance: 'double(properties.radius)'",
                "{stages: [{categories: [site], filter: 'has(properties.radius)'}]}, distance: 9000",
                "{stages: [{references: [zone/0], categories: [site], where: {relation: disjoint}}]}, distance: 9000",
                "{stages: [{categories: [zone]}, {from: [0], categories: [site], where: {relation: within}}],"
                        + " select: [0, 1]}, distance: 9000",
                "{stages: [{references: [zone/0], categories: [site], where: {relation: within}}, {from: [0],"
                        + " categories: [site], where: {relation: dwithin, distance: 20000}}], select: [1]},"
                        + " distance: 9000"
            })
    void shouldHaveTheGeofencesOfANewResolutionAfterRandomEdits(String collection) throws Exception {
        RuleSet rules = parse("collections: {sites: {geofences: " + collection + "}}");

        int patches = followRandomEdits(rules);

        assertThat(patches).as("updates that have kept the unchanged geofences").isGreaterThan(5);
    }

    @Test
    void shouldCountTheGeofencesThatLackAPropertyOfAnAlarm() throws Exception {
        RuleSet rules = parse("""
                collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 9000}}
                alarms: {fast: {topic: '#', collection: sites, raise: 'payload.speed > double(geofence.radius)'}}
                """);

        followRandomEdits(rules);

        assertThat(resolved(rules, 1_000).problems()).singleElement().asString().contains("lacks the property");
    }

    @Test
    void shouldRefuseTheSiteThatExceedsTheLimit() throws Exception {
        world.apply(ChangeSet.upsert(List.of(site(0), site(1))));
        RuleSet rules = parse("collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 5}}");
        RuleResolver resolver = resolved(rules, 2);

        world.apply(ChangeSet.upsert(List.of(site(2))));
        resolver.update(rules, Duration.ZERO);

        assertThat(sites(resolver).ids()).containsExactlyInAnyOrder("site/0", "site/1");
        assertThat(resolver.isStale("sites")).isTrue();
    }

    /** Returns the number of updates that have changed the collection, but have kept some of its objects. */
    private int followRandomEdits(RuleSet rules) throws Exception {
        world.apply(
                ChangeSet.upsert(IntStream.range(0, SITES).mapToObj(this::site).toList()));
        world.apply(ChangeSet.upsert(List.of(zone(0), zone(1))));
        RuleResolver following = resolved(rules, 1_000);
        int patches = 0;
        for (int step = 0; step < 80; step++) {
            GeofenceCollection before = sites(following);
            for (int left = random.nextInt(1, 3); left > 0; left--) {
                PhysicalEntity site = site(random.nextInt(SITES + 20));
                world.apply(
                        switch (random.nextInt(12)) {
                            case 0 -> ChangeSet.upsert(List.of(zone(random.nextInt(3))));
                            case 1, 2, 3 -> ChangeSet.delete(List.of(site.id()));
                            case 4 ->
                                ChangeSet.upsert(List.of(TrackerDriver.site("other/1", "POINT (0 0)", Map.of()), site));
                            default -> ChangeSet.upsert(List.of(site));
                        });
            }
            following.update(rules, Duration.ZERO);

            RuleResolver fresh = resolved(rules, 1_000);
            GeofenceCollection actual = sites(following);
            GeofenceCollection expected = sites(fresh);
            assertThat(following.problems()).isEqualTo(fresh.problems());
            assertThat(actual.ids()).isEqualTo(expected.ids());
            assertThat(describe(actual.members()
                            .sorted(Comparator.comparing(Member::id))
                            .toList()))
                    .isEqualTo(describe(expected.members()
                            .sorted(Comparator.comparing(Member::id))
                            .toList()));
            for (int fix = 0; fix < 10; fix++) {
                Location at = new Location(random.nextDouble(), random.nextDouble());
                assertThat(describe(actual.candidates(null, at))).isEqualTo(describe(expected.candidates(null, at)));
            }
            if (!actual.equals(before) && actual.members().anyMatch(each -> each.equals(before.member(each.id())))) {
                patches++;
            }
        }
        return patches;
    }

    private static List<String> describe(List<Member> members) {
        return members.stream()
                .map(each -> each.id()
                        + each.area().boxes()
                        + each.properties()
                        + each.allProperties().get("radius"))
                .toList();
    }

    private PhysicalEntity site(int number) {
        Map<String, String> properties = new HashMap<>();
        if (random.nextInt(30) > 0) {
            properties.put("radius", String.valueOf(random.nextInt(1, 20_000)));
        }
        if (random.nextInt(SITES) == 0) {
            properties.put("rare", "yes");
        }
        return TrackerDriver.site(
                "site/" + number, "POINT (" + random.nextDouble() + " " + random.nextDouble() + ")", properties);
    }

    private PhysicalEntity zone(int number) {
        double east = random.nextDouble(0.3, 0.6);
        return TrackerDriver.site(
                "zone/" + number, "POLYGON ((0 0, " + east + " 0, " + east + " 0.5, 0 0.5, 0 0))", Map.of());
    }

    private RuleResolver resolved(RuleSet rules, int maxGeofences) throws Exception {
        RuleResolver resolver = new RuleResolver(
                world, TrackerDriver.entitiesOf(world), _ -> MovingEntities.NONE, maxGeofences, _ -> false);
        resolver.update(rules, Duration.ZERO);
        return resolver;
    }

    private static GeofenceCollection sites(RuleResolver resolver) {
        return Objects.requireNonNull(resolver.rules().geofences().collections().get("sites"));
    }

    private static RuleSet parse(String rules) throws Exception {
        return RuleSet.parse(rules, DescriptorLimits.DEFAULT);
    }
}
