package io.hereabouts.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.security.AuthenticationResult.Admitted;
import io.hereabouts.testkit.services.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no mistake in one file keeps a revoked password valid, or ends the sessions of other users. */
class RevocationTest {

    private static final String HASH = PasswordHash.ofSecret("secret");
    private static final String YAML = """
            users: {admin: {password: 'HASH', roles: [device]}}
            password-files: [{path: vehicles, roles: [device]}, {path: signs, roles: [sign]}]
            roles: {device: {publish: [{topics: a}]}, sign: {publish: [{topics: b}]}}
            jwt: {issuer: '%s', audience: %s, algorithms: [ES256], jwks-file: keys.json}
            """.formatted(Tokens.ISSUER, Tokens.AUDIENCE);

    private final Tokens issuer = new Tokens();
    private final List<String> reloads = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    @AutoClose
    private AccessControl access;

    private int writes;

    @BeforeEach
    void open() throws IOException {
        write("vehicles", "car:HASH bus:HASH");
        write("signs", "sign:HASH");
        write("keys.json", issuer.keySet());
        write("security.yaml", YAML);
        access = AccessControl.open(
                new SecuritySettings(directory.resolve("security.yaml"), Duration.ofMillis(10), false),
                new DescriptorParser(DescriptorLimits.DEFAULT),
                Clock.systemUTC(),
                reloads::add);
    }

    /** Replaces a file with one that is old enough to be read at once. In a password file, spaces separate lines. */
    private void write(String name, String text) throws IOException {
        String lines = name.contains(".") ? text : text.replace(' ', '\n');
        Path next = Files.writeString(
                directory.resolve("next"),
                lines.replace("HASH", HASH).replace("OTHER", PasswordHash.ofSecret("other")));
        Files.setLastModifiedTime(next, FileTime.from(Instant.ofEpochSecond(++writes)));
        Files.move(next, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private AuthenticationResult login(String user) {
        return access.checkNow(
                new Credentials("c", Optional.empty(), Optional.of(user), Optional.of("secret".getBytes(UTF_8))));
    }

    private AuthenticationResult login(Tokens signer) {
        byte[] token =
                signer.token("carol", Instant.now().plusSeconds(60), "device").getBytes(UTF_8);
        return access.checkNow(new Credentials("c", Optional.empty(), Optional.empty(), Optional.of(token)));
    }

    private void awaitLogins(String users) {
        await().atMost(Duration.ofSeconds(5))
                .untilAsserted(() -> assertThat(Stream.of("admin", "car", "bus", "van", "sign"))
                        .filteredOn(user -> login(user) instanceof Admitted)
                        .containsExactly(users.split(" ", -1)));
    }

    private void awaitProblem(String text) {
        await().untilAsserted(() -> assertThat(access.refusal().orElse("")).contains(text));
    }

    @ParameterizedTest
    @CsvSource({"signs, sign:HASH oops, signs line 2", "security.yaml, 'YAMLuserz: {}', userz"})
    void shouldRevokeWhileAnotherFileIsInvalid(String file, String text, String problem) throws IOException {
        write(file, text.replace("YAML", YAML));
        awaitProblem(problem);

        write("vehicles", "bus:HASH");

        awaitLogins("admin bus sign");
        awaitProblem(problem);
    }

    @Test
    void shouldRemoveAUserOfTheSecurityFileWhileAPasswordFileIsInvalid() throws IOException {
        write("signs", "sign:HASH oops");
        awaitProblem("signs line 2");

        write("security.yaml", YAML.substring(YAML.indexOf("password-files")));

        awaitLogins("car bus sign");
    }

    @ParameterizedTest
    @CsvSource({
        "bus:HASH van:HASH oops,      vehicles line 3, admin bus sign",
        "car:plain bus:HASH,          vehicles line 1, admin bus sign",
        "car:HASH bus:HASH car:OTHER, twice,           admin bus sign",
        "car:HASH bus:HASH sign:HASH, who is also in,  admin car bus",
        "car:HASH admin:OTHER,        who is also in,  admin car sign"
    })
    void shouldKeepOnlyTheUndisputedPasswordsOfAFileWithAMistake(String text, String problem, String users)
            throws IOException {
        Admission car = ((Admitted) login("car")).admission();
        Admission sign = ((Admitted) login("sign")).admission();

        write("vehicles", text);

        awaitLogins(users);
        awaitProblem(problem);
        assertThat(access.aclOfRoles(car)).as("the grants of its session").isPresent();
        assertThat(access.aclOfRoles(sign).orElseThrow().hasPublishGrantOn("b")).isTrue();
    }

    /** The mistake is a quote that is never closed, so the file is not even YAML. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            users: {                           | '# {'      | car bus sign
            admin:                             | root:      | car bus sign
            HASH                               | OTHER      | car bus sign
            [device]}}                         | [sign]}}   | car bus sign
            {path: vehicles, roles: [device]}, | ''         | admin sign
            """)
    void shouldRefuseTheLoginsThatAnInvalidSecurityFileHasChanged(String before, String after, String users)
            throws IOException {
        List<Admission> sessions = Stream.of("admin", "car")
                .map(user -> ((Admitted) login(user)).admission())
                .toList();

        write("security.yaml", YAML.replace(before, after) + "takeover: 'anyone");

        awaitLogins(users);
        assertThat(login(issuer)).isInstanceOf(Admitted.class);
        assertThat(sessions).allMatch(session -> access.aclOfRoles(session).isPresent());

        write("security.yaml", YAML);

        awaitLogins("admin car bus sign");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            anonymous:    | '# anonymous:'                    | anonymous
            certificates: | '# certificates:'                 | certificate
            jwt:          | '# jwt:'                          | token
            users: {      | users: {stolen: {roles: [none]},  | certificate
            """)
    void shouldRefuseTheKindOfLoginThatAnInvalidSecurityFileHasRevoked(String before, String after, String kind)
            throws IOException {
        String valid = YAML + "anonymous: {roles: [sign]}\ncertificates: {roles: [device]}\n";
        write("security.yaml", valid);
        await().until(() -> reloads.contains("applied"));
        Map<String, AuthenticationResult> logins = Map.of(
                "anonymous", withoutPassword(Optional.empty()),
                "certificate", withoutPassword(Optional.of("stolen")),
                "token", login(issuer),
                "password", login("admin"));

        write("security.yaml", valid.replace(before, after) + "userz: {}");

        await().untilAsserted(() -> assertThat(logins.entrySet())
                .filteredOn(each -> access.reauthorize(((Admitted) each.getValue()).admission())
                        .isEmpty())
                .extracting(Map.Entry::getKey)
                .containsExactly(kind));
    }

    private AuthenticationResult withoutPassword(Optional<String> certificate) {
        return access.checkNow(new Credentials("c", certificate, Optional.empty(), Optional.empty()));
    }

    @Test
    void shouldKeepAUserWhoSharesTheHashThatAnInvalidSecurityFileHasReplaced() throws IOException {
        String valid = YAML.replace("users: {", "users: {van: {password: 'HASH', roles: [device]}, ");
        write("security.yaml", valid);
        awaitLogins("admin car bus van sign");

        write("security.yaml", valid.replaceFirst("HASH", "OTHER") + "userz: {}");

        awaitLogins("admin car bus sign");
    }

    @Test
    void shouldKeepAllLoginsWhileTheSecurityFileCannotBeRead() throws IOException {
        Files.delete(directory.resolve("security.yaml"));
        awaitProblem("cannot be read");

        write("vehicles", "bus:HASH");
        awaitLogins("admin bus sign");
        write("vehicles", "car:HASH");
        awaitLogins("admin car sign");
    }

    @Test
    void shouldCountAnInvalidPasswordFileAsRefusedAndAValidOneBesideItAsApplied() throws IOException {
        write("signs", "sign:HASH oops");
        await().untilAsserted(() -> assertThat(reloads).containsExactly("refused"));

        write("vehicles", "bus:HASH");

        await().untilAsserted(() -> assertThat(reloads).containsExactly("refused", "applied"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"keys\": []}", "{\"keys\": [,]}", ""})
    void shouldAcceptNoTokenWhileTheKeysAreInvalid(String keys) throws IOException {
        Admission carol = ((Admitted) login(issuer)).admission();

        write("keys.json", keys);

        awaitProblem("keys.json");
        assertThat(login(issuer).toString()).as("a reason to try again").contains("keys_unavailable");
        assertThat(access.reauthorize(carol)).isEmpty();
        assertThat(access.aclOfRoles(carol)).as("the grants of its session").isPresent();

        write("keys.json", issuer.keySet());

        await().untilAsserted(() -> assertThat(reloads).containsExactly("refused", "applied"));
        assertThat(access.reauthorize(carol)).isPresent();
        assertThat(access.refusal()).isEmpty();
    }

    @Test
    void shouldReplaceTheKeysWhileTheSecurityFileIsInvalid() throws IOException {
        write("security.yaml", YAML + "userz: {}");
        awaitProblem("userz");
        Tokens next = new Tokens();

        write("keys.json", next.keySet());

        await().untilAsserted(() -> assertThat(login(next)).isInstanceOf(Admitted.class));
        assertThat(login(issuer)).isNotInstanceOf(Admitted.class);
    }

    @Test
    void shouldRevokeThePasswordsOfAMissingFileUntilItReturns() throws IOException {
        Admission car = ((Admitted) login("car")).admission();

        Files.delete(directory.resolve("vehicles"));
        awaitLogins("admin sign");
        awaitProblem("vehicles cannot be read");
        assertThat(access.aclOfRoles(car)).as("the grants of its session").isPresent();

        write("vehicles", "car:HASH van:HASH");
        awaitLogins("admin car van sign");
        assertThat(access.refusal()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            vehciles, roles: [sign]}, {path: vehicles | vehciles cannot be read
            copy, roles: [sign]}, {path: vehicles     | who is also in
            vehicles, roles: [sign]}, {path: vehicles | is listed twice
            """)
    void shouldRefuseAMistakeInTheListOfFiles(String vehicles, String problem) throws IOException {
        write("copy", "car:HASH");

        write("security.yaml", YAML.replace("vehicles", vehicles));

        awaitProblem(problem);
        awaitLogins("admin car bus sign");
    }
}
