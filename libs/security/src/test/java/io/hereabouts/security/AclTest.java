package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the digest of an ACL, which must stay the same across restarts of an edge. */
class AclTest {

    private static final Optional<String> ALICE = Optional.of("alice");

    private static final String FILE = """
            neighborhoods:
              zone-17: {stages: [{references: [zone/17], categories: [road, detector]}]}
              zone-18: {stages: [{references: [zone/18], categories: [road]}]}
            roles:
              driver:
                publish:
                  - {topics: ['traffic/${username}/#', 'own/${clientid}'], about: {entities: ['vehicle/${username}', 'trailer/*']}}
                  - {topics: works/#, about: {categories: [road, house], neighborhoods: [zone-17, zone-18]}}
                subscribe:
                  - {topics: [chat/#, news/#]}
                  - {topics: traffic/#, within: {neighborhoods: [zone-17, zone-18], categories: [road, house]}}
              reader:
                subscribe: [{topics: 'own/${username}'}]
            """;

    /**
     * Security file text with the same grants as the original, but in another order, under other role names, and with
     * duplicates.
     */
    private static final String OTHERWISE = """
            roles:
              a-reader:
                subscribe: [{topics: 'own/${username}'}, {topics: ['own/${username}', 'own/${username}']}]
              z-driver:
                subscribe:
                  - {within: {categories: [house, road], neighborhoods: [north, zone-17]}, topics: [traffic/#]}
                  - {topics: [news/#, chat/#]}
                publish:
                  - {about: {neighborhoods: [north, zone-17], categories: [house, road]}, topics: works/#}
                  - {about: {entities: ['trailer/*', 'vehicle/${username}']}, topics: ['own/${clientid}', 'traffic/${username}/#']}
            neighborhoods:
              north: {stages: [{categories: [road], references: [zone/18]}]}
              zone-17: {stages: [{categories: [detector, road], references: [zone/17]}]}
            """;

    private static String digest(String file, String client, Optional<String> user, String... roles) {
        DescriptorParser descriptors = new DescriptorParser(DescriptorLimits.DEFAULT);
        try {
            return new SecurityFile(descriptors, Path.of("/nowhere"), Clock.systemUTC())
                    .parse(file)
                    .acl(new Identity(client, user), Set.of(roles))
                    .digest(user);
        } catch (InvalidDocumentException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String digest(String file) {
        return digest(file, "c", ALICE, "driver", "reader");
    }

    @Test
    void shouldBeTheSameInEveryRun() {
        assertThat(digest(FILE)).isEqualTo("1ffcc26f1cbabf952eaad03359915bcdd0be2c8682da4ca2e12be6253538d066");
    }

    @Test
    void shouldNotDependOnHowTheFileSaysIt() {
        assertThat(digest(OTHERWISE, "c", ALICE, "z-driver", "a-reader")).isEqualTo(digest(FILE));
    }

    @Test
    void shouldDependOnAllThatIsGranted() {
        List<String> digests = new ArrayList<>(List.of(digest(FILE)));
        for (String[] change : new String[][] {
            {"trailer/*", "trailer/"},
            {"trailer/*", "lorry/*"},
            {"[road, house], neighborhoods: [zone-17, zone-18]}}", "[road], neighborhoods: [zone-17, zone-18]}}"},
            {"[road, house], neighborhoods: [zone-17, zone-18]}}", "[road, house], neighborhoods: [zone-17]}}"},
            {", about: {entities: ['vehicle/${username}', 'trailer/*']}", ""},
            {"about: {entities: ['vehicle/${username}', 'trailer/*']}", "about: anything"},
            {"[chat/#, news/#]", "[chat/#]"},
            {"[chat/#, news/#]", "[chat/#, news/#], within: {categories: [road]}"},
            {"[zone-17, zone-18], categories: [road, house]", "[zone-17], categories: [road, house]"},
            {"[zone-17, zone-18], categories: [road, house]", "[zone-17, zone-18], categories: [road]"},
            {"references: [zone/18]", "references: [zone/19]"},
            {"own/${username}", "own/#"},
        }) {
            assertThat(FILE).contains(change[0]);
            digests.add(digest(FILE.replace(change[0], change[1])));
        }
        assertThat(digests).doesNotHaveDuplicates();
    }

    @Test
    void shouldDependOnWhoItIs() {
        String nameless = "roles: {all: {subscribe: [{topics: '#'}]}}";
        assertThat(List.of(
                        digest(FILE),
                        digest(FILE, "c", ALICE, "driver"),
                        digest(FILE, "d", ALICE, "driver", "reader"),
                        digest(FILE, "c", Optional.of("bob"), "driver", "reader"),
                        digest(nameless, "c", ALICE, "all"),
                        digest(nameless, "c", Optional.of(""), "all"),
                        digest(nameless, "c", Optional.empty(), "all")))
                .doesNotHaveDuplicates();
        assertThat(digest(nameless, "d", ALICE, "all"))
                .as("a client id that nothing is granted by")
                .isEqualTo(digest(nameless, "c", ALICE, "all"));
    }

    @Test
    void shouldDistinguishPartsFromTextThatLooksLikeThem() {
        assertThat(CanonicalText.text("a", List.of("1:b", "c").stream()))
                .isNotEqualTo(CanonicalText.text("a", List.of("1:b1:c").stream()));
        assertThat(CanonicalText.text("a", List.of("b", "c").stream()))
                .isNotEqualTo(CanonicalText.text("a", List.of("bc").stream()));
    }
}
