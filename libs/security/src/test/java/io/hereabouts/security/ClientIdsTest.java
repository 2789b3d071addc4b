package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.services.Tokens;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

    private boolean allows(String roleNames, String user, String client) throws Exception {
        Policy policy = parse(ROLES);
        List<Role> roles = Stream.of(roleNames.split(" "))
                .flatMap(name -> Stream.ofNullable(policy.roles().get(name)))
                .toList();
        return ClientIds.allow(roles, new Identity(client, Optional.of(user).filter(name -> !name.isEmpty())));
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
            users: {a: {roles: [open]}, b: {roles: [device]}} | user "a" and user "b" may both use the client id "b"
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
        Files.writeString(directory.resolve("keys.json"), new Tokens().keySet());
        String jwt = "jwt: {issuer: i, audience: a, algorithms: [ES256], jwks-file: keys.json}\n";
        String kiosk = "users: {a: {roles: [kiosk]}}\n";

        assertThat(ClientIds.findOverlap(parse(ROLES + kiosk + "anonymous: {roles: [open]}"))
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
