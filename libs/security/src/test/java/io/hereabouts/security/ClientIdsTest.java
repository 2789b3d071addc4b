package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.services.Tokens;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClientIdsTest {

    private static final String ROLES = """
            roles:
              device: {client-ids: ['${username}', '${username}/*'], publish: [{topics: a}]}
              kiosk: {client-ids: ['kiosk-*'], subscribe: [{topics: a}]}
              open: {subscribe: [{topics: a}]}
              http: {permissions: [read-world]}
            """;

    @TempDir
    Path directory;

    private Policy parse(String text) throws Exception {
        return new SecurityFile(new DescriptorParser(DescriptorLimits.DEFAULT), directory, Clock.systemUTC())
                .parse(text);
    }

    /** @param user empty for an anonymous client */
    private boolean allows(String roleNames, String user, String client) throws Exception {
        String roles = "{roles: [" + roleNames.replace(' ', ',') + "]}";
        String login = user.isEmpty() ? "anonymous: " + roles : "users: {'" + user + "': " + roles + "}";
        return allows(parse(ROLES + login), user, client);
    }

    private static boolean allows(Policy policy, String user, String client) {
        return policy.mayUseClientId(new Admission(
                new Identity(client, Optional.of(user).filter(name -> !name.isEmpty())),
                user.isEmpty() ? new Admission.Anonymous() : new Admission.ByCertificate(),
                Set.of(),
                Optional.empty()));
    }

    @ParameterizedTest
    @CsvSource({
        "device, van-1, van-1, true",
        "device, van-1, van-1/camera, true",
        "device, van-1, van-10, false",
        "device, van-*, van-1, false",
        "device, van-*, van-*, true",
        "device, van-1/camera, van-1/camera, false",
        "device, '', /camera, false",
        "kiosk, '', kiosk-1, true",
        "device kiosk, van-1, kiosk-1, true",
        "device open, van-1, van-2, false",
        "open, ann, van-1, true",
        "kiosk, ann, ann, false",
        "kiosk, ann, console-1, false"
    })
    void shouldAllowOnlyTheIdsOfTheRoles(String roles, String user, String client, boolean expected) throws Exception {
        assertThat(allows(roles, user, client)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            password-files: []                              | kiosk-1           | false
            password-files: []                              | van-1             | true
            password-files: []                              | bob               | false
            password-files: []                              | bob/camera        | false
            password-files: []                              | bobby             | true
            password-files: [{path: vans, roles: [device]}] | van-1             | false
            password-files: [{path: vans, roles: [device]}] | van-10            | true
            password-files: [{path: vans, roles: [open]}]   | van-1             | true
            password-files: [{path: vans, roles: [tagged]}] | a/van-1-van-1.x/7 | false
            password-files: [{path: vans, roles: [tagged]}] | a/van-1-van-2.x/7 | true
            password-files: [{path: vans, roles: [tagged]}] | a/                | true
            certificates: {roles: [device]}                 | van-7             | false
            certificates: {roles: [device]}                 | ann/laptop        | true
            certificates: {roles: [open]}                   | van-7             | true
            JWT                                             | a/van-7-van-7.x/  | false
            JWT                                             | a/ann-ann.x/      | true
            JWT                                             | backend-1         | true
            """)
    void shouldKeepARoleWithoutIdsFromTheIdsThatOtherRolesName(String more, String client, boolean expected)
            throws Exception {
        Files.writeString(directory.resolve("vans"), "van-1:" + PasswordHash.ofSecret("s"));
        Files.setLastModifiedTime(directory.resolve("vans"), FileTime.fromMillis(0));
        Policy policy = parse(ROLES + """
                  tagged: {client-ids: ['a/${username}-${username}.x/*']}
                  any: {client-ids: ['*']}
                users: {ann: {roles: [open]}, bob: {roles: [device]}, root: {roles: [any]}}
                """ + (more.equals("JWT") ? jwt() : more));

        assertThat(allows(policy, "ann", client)).isEqualTo(expected);
        assertThat(allows(policy, "ann", "auto-" + UUID.randomUUID())).isTrue();
    }

    private String jwt() throws Exception {
        Files.writeString(directory.resolve("keys.json"), new Tokens().keySet());
        return "jwt: {issuer: i, audience: a, algorithms: [ES256], jwks-file: keys.json}\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto-", "console-", "hereabouts-", "hereabouts-replay-"})
    void shouldAllowRandomIdsToEverybody(String prefix) throws Exception {
        assertThat(allows("kiosk", "ann", prefix + UUID.randomUUID())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[]", "''", "'${clientid}'", "'${username}-*'", "'{username}'", "van-*-camera"})
    void shouldRefuseAnEntryThatWouldNotDoWhatItSeemsTo(String entry) {
        assertThatThrownBy(() -> parse("roles: {r: {client-ids: " + entry + "}}"))
                .hasMessageContaining("roles.r.client-ids");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            users: {a: {roles: [open]}, c: {roles: [http]}} |
            users: {a: {roles: [device]}, ab: {roles: [device]}, c: {roles: [kiosk]}} |
            certificates: {roles: [device]} |
            users: {a: {roles: [open]}, b: {roles: [device]}} |
            users: {a: {roles: [open]}, b: {roles: [open]}} | user "a" and user "b" may both use the client id "*"
            users: {a: {roles: [kiosk]}, b: {roles: [kiosk]}} | the client id "kiosk-*"
            users: {a: {roles: [kiosk]}, kiosk-1: {roles: [device]}} | the client id "kiosk-1"
            certificates: {roles: [kiosk]} | <certificate 2>
            password-files: [{path: vans, roles: [open]}] | user "van-1" and user "van-2"
            """)
    void shouldFindUsersWhoMayUseTheSameId(String users, String expected) throws Exception {
        Files.writeString(directory.resolve("vans"), "van-1:%1$s\nvan-2:%1$s\n".formatted(PasswordHash.ofSecret("s")));

        Optional<String> overlap = ClientIds.findOverlap(parse(ROLES + users));

        if (expected == null) {
            assertThat(overlap).isEmpty();
        } else {
            assertThat(overlap.orElseThrow()).contains(expected);
        }
    }

    @Test
    void shouldCompareAnonymousClientsAndTokensToo() throws Exception {
        String jwt = jwt();
        String kiosk = "users: {a: {roles: [kiosk]}}\n";

        assertThat(ClientIds.findOverlap(parse(ROLES + kiosk + "anonymous: {roles: [kiosk]}"))
                        .orElseThrow())
                .contains("an anonymous client");
        assertThat(ClientIds.findOverlap(parse(ROLES + kiosk + jwt)).orElseThrow())
                .contains("<token 1>");
        assertThat(ClientIds.findOverlap(parse(ROLES.replaceAll("  open.*\n", "") + kiosk + jwt)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"guides/security", "guides/devices", "guides/field-edges", "reference/access-control"})
    void shouldLimitTheClientIdsOfEveryRoleInTheDocumentation(String page) throws Exception {
        List<String> examples = Pattern.compile("(?m)^(neighborhoods:\n( .*\n)+)?roles:\n( .*\n)+")
                .matcher(Files.readString(Path.of("../../docs", page + ".md")))
                .results()
                .map(MatchResult::group)
                .toList();

        assertThat(examples).isNotEmpty();
        for (String example : examples) {
            assertThat(parse(example.replace("\\$", "$")).roles().values())
                    .as(example)
                    .allMatch(role -> !role.clientIds().isEmpty());
        }
    }
}
