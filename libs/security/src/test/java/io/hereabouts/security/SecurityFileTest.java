package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecurityFileTest {

    private static final DescriptorParser DESCRIPTORS = new DescriptorParser(DescriptorLimits.DEFAULT);
    private static final String ZONE =
            "{\"stages\":[{\"references\":[\"zone/17\"],\"categories\":[\"road\",\"detector\"]}]}";

    private static final String ROLES = """
            neighborhoods:
              zone-17:
                stages:
                  - {references: [zone/17], categories: [detector, road]}
            roles:
              driver:
                publish:
                  - topics: ['traffic/${username}/#', 'cars/car-${clientid}']
                    about: {entities: ['vehicle/${username}', 'trailer/${username}/*']}
                  - {topics: chat/+}
              road-works:
                publish:
                  - {topics: works/#, about: {categories: [road], neighborhoods: [zone-17]}}
              all:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}]
              watcher:
                subscribe:
                  - {topics: traffic/#, within: {neighborhoods: [zone-17]}}
                  - {topics: parking/#, within: {categories: [parking, detector/parking]}}
                  - {topics: 'own/${username}'}
            """;

    private static Policy parse(String text) throws InvalidDocumentException {
        return new SecurityFile(DESCRIPTORS, Path.of("/nowhere"), Clock.systemUTC()).parse(text);
    }

    private static Acl acl(String role, String client, String user) throws Exception {
        return parse(ROLES).acl(new Identity(client, Optional.of(user)), Set.of(role));
    }

    @Test
    void shouldReadAnEmptyListAsNoPermissions() throws Exception {
        assertThat(parse("roles: {none: {permissions: []}}").roles().values())
                .singleElement()
                .satisfies(role -> assertThat(role.permissions()).isEmpty());
    }

    @Test
    void shouldUniteTheReadableEntitiesOfTheRolesThatHaveThePermission() throws Exception {
        Policy policy = parse("""
                roles:
                  own: {permissions: [read-state, read-history], readable: {entities: ['van/${username}/*']}}
                  pool: {permissions: [read-state], readable: {entities: [van/pool]}}
                  archive: {permissions: [read-history]}
                """);
        List<Role> roles = List.copyOf(policy.roles().values());
        Identity alice = new Identity("", Optional.of("alice"));

        assertThat(Role.scope(roles, Permission.READ_STATE, alice)).hasToString("[van/alice/*, van/pool]");
        assertThat(Role.scope(roles, Permission.READ_HISTORY, alice).isAll()).isTrue();
        for (Optional<String> unsafe : List.of(Optional.<String>empty(), Optional.of("alice/1"))) {
            assertThat(Role.scope(roles, Permission.READ_STATE, new Identity("", unsafe)))
                    .hasToString("[van/pool]");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    read-state | {entities: ['van/${clientid}']} | a client can choose freely
                    read-state | {entities: ['van/${username}*']} | has no '/' between
                    read-state | {entities: ['van/${username}-*']} | longer names of other clients
                    read-state | {entities: ['van/{username}/*']} | has a variable without
                    read-state | {entities: ['van/${username}/#']} | a wildcard only in topic filters
                    read-state | {entities: []} | expected a list of strings
                    read-state | {categories: [van]} | readable.entities: is missing
                    read-state | null | to allow all entities, remove the key
                    read-world | {entities: [van/1]} | this role has neither
                    read-state, administer | {entities: [van/1]} | reveals all entities
                    """)
    void shouldRefuseALimitThatWouldNotHold(String permissions, String readable, String problem) {
        assertThatThrownBy(
                        () -> parse("roles: {a: {permissions: [%s], readable: %s}}".formatted(permissions, readable)))
                .hasMessageContaining(problem);
    }

    private static final EntityLookup WORLD = new EntityLookup() {
        @Override
        public List<Category> categories(EntityId id) {
            return id.value().startsWith("road/") ? List.of(Category.of("road/major")) : List.of();
        }

        @Override
        public boolean contains(NeighborhoodId neighborhood, EntityId id) {
            return neighborhood.equals(descriptor(ZONE).id()) && id.value().endsWith("in-zone");
        }
    };

    private static boolean publishes(Acl acl, String topic, String entity) {
        return acl.mayPublish(topic, Optional.of(EntityId.of(entity)), WORLD);
    }

    private static boolean publishes(Acl acl, String topic) {
        return acl.mayPublish(topic, Optional.empty(), WORLD);
    }

    private static NeighborhoodDescriptor descriptor(String text) {
        try {
            return DESCRIPTORS.parse(text);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean subscribes(Acl acl, String filter, String... descriptors) {
        return acl.maySubscribe(
                TopicFilter.parse(filter),
                descriptors.length == 0
                        ? ConstraintFacts.PLAIN
                        : ConstraintFacts.parse(descriptor(descriptors[0]).canonicalText()));
    }

    @Test
    void shouldGrantPublishingByTopicAndEntity() throws Exception {
        Acl alice = acl("driver", "c1", "alice");
        assertThat(publishes(alice, "traffic/alice/speed", "vehicle/alice")).isTrue();
        assertThat(publishes(alice, "traffic/alice/speed", "trailer/alice/2")).isTrue();
        assertThat(publishes(alice, "cars/car-c1", "vehicle/alice")).isTrue();
        assertThat(publishes(alice, "traffic/alice/speed", "vehicle/bob")).isFalse();
        assertThat(publishes(alice, "traffic/alice/speed", "vehicle/alice2")).isFalse();
        assertThat(publishes(alice, "traffic/bob/speed", "vehicle/alice")).isFalse();
        assertThat(publishes(alice, "traffic/alice/speed")).as("about nothing").isFalse();
        assertThat(publishes(alice, "chat/x")).isTrue();
        assertThat(publishes(alice, "chat/x", "vehicle/alice"))
                .as("about something")
                .isFalse();
        assertThat(subscribes(alice, "chat/x")).as("not said").isFalse();
    }

    @Test
    void shouldGrantPublishingByCategoryAndNeighborhoodTogether() throws Exception {
        Acl works = acl("road-works", "c", "u");
        assertThat(publishes(works, "works/now", "road/1/in-zone")).isTrue();
        assertThat(publishes(works, "works/now", "road/1")).isFalse();
        assertThat(publishes(works, "works/now", "house/1/in-zone")).isFalse();
        assertThat(parse(ROLES).neighborhoods()).containsExactly(descriptor(ZONE));
        assertThat(parse(ROLES).usesCategories()).isTrue();
    }

    @Test
    void shouldLetNoNameWidenAGrant() throws Exception {
        for (String name : List.of("#", "+", "a/#", "a/b", "", "$share", "\0")) {
            assertThat(acl("driver", name, name).equals(acl("driver", "#", "+")))
                    .as("nothing but the grant without a name is left for '" + name + "'")
                    .isTrue();
            assertThat(publishes(acl("driver", name, name), "traffic/a/b", "vehicle/a"))
                    .isFalse();
            assertThat(subscribes(acl("watcher", name, name), "own/x")).isFalse();
        }
        assertThat(publishes(acl("driver", "c", "*"), "traffic/*/x", "vehicle/bob"))
                .isFalse();
        assertThat(publishes(acl("driver", "x".repeat(65_535), "alice"), "chat/x"))
                .isTrue();
        Policy policy = parse(ROLES);
        assertThat(publishes(
                        policy.acl(new Identity("c", Optional.empty()), Set.of("driver")), "traffic//x", "vehicle/"))
                .as("anonymous")
                .isFalse();
    }

    @Test
    void shouldGrantSubscribingBySyntaxAlone() throws Exception {
        Acl watcher = acl("watcher", "c", "u");
        assertThat(subscribes(watcher, "traffic/a", ZONE)).isTrue();
        assertThat(subscribes(watcher, "traffic/a")).as("plain").isFalse();
        assertThat(subscribes(watcher, "traffic/a", ZONE.replace("17", "18"))).isFalse();
        assertThat(subscribes(watcher, "traffic/a", ZONE.replace(",\"detector\"", "")))
                .as("a part of it, which only the world can tell")
                .isFalse();
        assertThat(subscribes(watcher, "#", ZONE)).isFalse();
        String parking = ZONE.replace("\"road\",\"detector\"", "\"parking/lot\"");
        assertThat(subscribes(watcher, "parking/x", parking)).isTrue();
        assertThat(subscribes(watcher, "parking/x", ZONE)).isFalse();
        String overRoads = "{\"stages\":[{\"references\":[\"zone/17\"],\"categories\":[\"road\"]},"
                + "{\"from\":[0],\"categories\":[\"parking\"]}],\"select\":[%s]}";
        assertThat(subscribes(watcher, "parking/x", overRoads.formatted("1")))
                .as("roads are a way only")
                .isTrue();
        assertThat(subscribes(watcher, "parking/x", overRoads.formatted("0,1"))).isFalse();
        String fromParking =
                overRoads.replace("parking", "x").replace("road", "parking").replace("\"x\"", "\"road\"");
        assertThat(subscribes(watcher, "parking/x", fromParking.formatted("0"))).isTrue();
        assertThat(subscribes(watcher, "parking/x", fromParking.formatted("0,1")))
                .isFalse();
        assertThat(subscribes(watcher, "own/u")).isTrue();
        assertThat(subscribes(acl("all", "c", "u"), "#")).isTrue();
        assertThat(subscribes(acl("all", "c", "u"), "a", ZONE)).isTrue();
        assertThat(subscribes(acl("nobody", "c", "u"), "a")).isFalse();
    }

    @Test
    void shouldReportAllThatIsWrongTogether() {
        String bad = """
                users:
                  alice: {password: secret, roles: [driver, pilot], rolls: [x]}
                  bob: {}
                neighborhoods:
                  bad: {stages: []}
                jwt: {issuer: i, algorithms: [none, HS256], jwks-url: 'http://example.com/keys', clock-skew-seconds: 1h}
                takeover: never
                roles:
                  driver:
                    publish:
                      - {topics: ['a/#/b', '${user}', '$share/g/a']}
                      - {topics: a, about: {entities: ['car-${clientid}*'], neighborhoods: [nowhere]}}
                      - {topics: a, about: {}}
                      - {about: anything}
                    subscribe:
                      - {topics: a, within: {places: [b]}}
                uesrs: {}
                """;
        assertThatThrownBy(() -> parse(bad))
                .isInstanceOf(InvalidDocumentException.class)
                .hasMessageContainingAll(
                        "users.alice.password: is not a hash of Argon2id, bcrypt or mosquitto_passwd",
                        "users.alice.roles: has 'pilot', which is not a role of this file",
                        "users.alice.rolls: unknown key",
                        "users.bob.roles: is missing",
                        "neighborhoods.bad: $.stages",
                        "jwt.audience: is missing",
                        "jwt.algorithms: has 'none'",
                        "jwt.algorithms: has 'HS256'",
                        "jwt.jwks-url: is 'http://example.com/keys', expected https",
                        "jwt.clock-skew-seconds: expected a number",
                        "takeover: is 'never', expected same-user or anyone",
                        "roles.driver.publish[0].topics: topic filter has '#' at index 2",
                        "roles.driver.publish[0].topics: has ${user}, expected ${clientid} or ${username}",
                        "roles.driver.publish[0].topics: begins with $share",
                        "roles.driver.publish[1].about.entities: has no '/' between a variable and '*'",
                        "roles.driver.publish[1].about.neighborhoods: 'nowhere' is not among the neighborhoods",
                        "roles.driver.publish[2].about: expected entities, categories or neighborhoods",
                        "roles.driver.publish[3].topics: is missing",
                        "roles.driver.subscribe[0].within.places: unknown key",
                        "uesrs: unknown key")
                .hasMessageNotContaining("secret");
    }

    @Test
    void shouldRefuseWhatIsNoSuchFile() {
        assertThatThrownBy(() -> parse("roles: {a: {}\n")).isInstanceOf(InvalidDocumentException.class);
        assertThatThrownBy(() -> parse("")).hasMessageContaining("expected a mapping");
        assertThatThrownBy(() -> parse("roles: {}\nroles: {}\n")).hasMessageContaining("uplicate");
        assertThatThrownBy(() -> parse("users: [alice]")).hasMessageContaining("users: expected a mapping");
        assertThatThrownBy(() -> parse("roles: {a: x}")).hasMessageContaining("roles.a: expected a mapping");
    }

    private static final String MOVING = """
    {"stages": [{"references": ["zone/17"], "moving": true}]}""";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "geofences: false | false",
                "geofences: true | true",
                "within: {neighborhoods: [near]} | true",
                "within: {categories: [bus]}, geofences: true | false"
            })
    void shouldGrantAMovingStageAsAGeofenceOrByName(String grant, boolean granted) throws Exception {
        Acl acl = parse("{neighborhoods: {near: %s}, roles: {r: {subscribe: [{topics: t, %s}]}}}"
                        .formatted(MOVING, grant))
                .acl(new Identity("c", Optional.empty()), Set.of("r"));

        assertThat(acl.maySubscribe(
                        TopicFilter.parse("t"),
                        ConstraintFacts.parse(descriptor(MOVING).canonicalText())))
                .isEqualTo(granted);
    }

    @Test
    void shouldRefuseAMovingStageInAGrantToPublish() {
        String file =
                "{neighborhoods: {near: %s}, roles: {r: {publish: [{topics: t, about: {neighborhoods: [near]}}]}}}"
                        .formatted(MOVING);

        assertThatThrownBy(() -> parse(file)).hasMessageContaining("moving stage");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "references: ['van/${clientid}'], categories: [road]",
                "references: ['van/${username}/${user}'], categories: [road]",
                "categories: [van], filter: \"properties.owner != '${username}'\""
            })
    void shouldRefuseAnyVariableInANeighborhoodButTheUserNameInAReference(String stage) {
        assertThatThrownBy(() -> parse("neighborhoods: {own: {stages: [{" + stage + "}]}}"))
                .hasMessageContaining("neighborhoods.own: has '${', expected only ${username}, and only in references");
    }

    @Test
    void shouldRefuseAVariableInTheNeighborhoodOfAGrantToPublish() {
        String file = """
                neighborhoods: {own: {stages: [{references: ['zone/${username}'], categories: [road]}]}}
                roles: {r: {publish: [{topics: t, about: {neighborhoods: [own]}}]}}
                """;

        assertThatThrownBy(() -> parse(file)).hasMessageContaining("${username}, which works only in 'within'");
    }

    @Test
    void shouldApplyTheHighestRateLimitsThatTheRolesSet() throws Exception {
        Policy policy = parse("""
                anonymous: {roles: [slow, fast, other]}
                roles:
                  slow: {messages-per-second: 0.5, bytes-per-second: 1000}
                  fast: {messages-per-second: 20}
                  other: {}
                """);
        var anonymous = new Admission(
                new Identity("c", Optional.empty()), new Admission.Anonymous(), Set.of(), Optional.empty());

        assertThat(policy.rateLimit(anonymous)).isEqualTo(new RateLimit(20, 1_000));
        assertThatThrownBy(() -> parse("roles: {a: {messages-per-second: 0, bytes-per-second: 1kB}}"))
                .hasMessageContainingAll("'0', expected a number above 0", "'1kB'");
    }
}
