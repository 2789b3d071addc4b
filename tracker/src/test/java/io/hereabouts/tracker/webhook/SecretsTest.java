package io.hereabouts.tracker.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretsTest {

    private static final String SECRET = "whsec_c2VjcmV0IG9mIHRoZSB0ZXN0cywgMzIgYnl0ZXMuLi4=\n";

    @TempDir
    Path root;

    private Path directory;

    @BeforeEach
    void createDirectory() throws Exception {
        directory = Files.createDirectory(root.resolve("secrets"));
    }

    private Optional<String> problem(String keys) throws Exception {
        return new Secrets(Optional.of(directory)).problem(Hooks.rule("hook", "events: '#', " + keys));
    }

    private Optional<String> problemOfSecret(Object file) throws Exception {
        return problem("url: 'https://example.org/', secret-file: '" + file + "'");
    }

    @Test
    void shouldReadAFileByEitherPathAndThroughTheLinksOfKubernetes() throws Exception {
        Files.writeString(
                Files.createDirectory(directory.resolve("..2026_05_04")).resolve("hook"), SECRET);
        Files.createSymbolicLink(directory.resolve("..data"), Path.of("..2026_05_04"));
        Files.createSymbolicLink(directory.resolve("hook"), Path.of("..data/hook"));

        assertThat(problemOfSecret("hook")).isEmpty();
        assertThat(problemOfSecret(directory.resolve("hook"))).isEmpty();
    }

    @Test
    void shouldReadFilesThatBeginWithAByteOrderMark() throws Exception {
        Files.writeString(directory.resolve("url"), "\uFEFFhttps://example.org/\r\n");
        Files.writeString(directory.resolve("key"), "\uFEFF" + SECRET);

        assertThat(problem("url-file: url, secret-file: key")).isEmpty();
    }

    @Test
    void shouldReadNothingOutsideTheDirectory() throws Exception {
        Path outside = Files.writeString(root.resolve("secrets-of-others"), SECRET);
        Files.createSymbolicLink(directory.resolve("link"), outside);
        Files.createSymbolicLink(directory.resolve("parent"), root);

        for (Object file : new Object[] {outside, root.resolve("missing"), "link", "parent/secrets-of-others"}) {
            assertThat(problemOfSecret(file))
                    .contains("secret-file " + file + " is outside webhooks.secrets-directory");
        }
        assertThat(new Secrets(Optional.empty()).problem(Hooks.rule("hook", "events: '#', url-file: " + outside)))
                .hasValueSatisfying(why -> assertThat(why).endsWith("set webhooks.secrets-directory for the trackers"));
    }

    @ParameterizedTest
    @CsvSource({
        "Bearer SECRET, expected a header",
        "X-Key:, expected a header",
        "X-Key: SECRETä, expected a header",
        "X Key: SECRET, expected a header",
        "Webhook-Id: SECRET, only the tracker",
        "Host: SECRET, only the tracker",
        "authorization: SECRET, this header is already set"
    })
    void shouldSayWhatIsWrongWithAHeaderWithoutQuotingIt(String header, String why) throws Exception {
        Files.writeString(directory.resolve("api"), "https://ann:SECRET@example.org/\n" + header);

        assertThat(problem("url-file: api").orElseThrow())
                .startsWith("url-file api is invalid: line 2: " + why)
                .doesNotContain("SECRET");
    }

    @Test
    void shouldUseHeadersWithNoUrlButTheirOwn() throws Exception {
        Files.writeString(directory.resolve("api"), "https://example.org/\nAuthorization: Bearer SECRET");

        assertThat(problem("url-file: api")).isEmpty();
        assertThat(problemOfSecret("api")).contains("secret-file api is invalid: expected whsec_ and a key in Base64");
        assertThatThrownBy(() -> problem("url: 'https://example.com/', url-file: api"))
                .hasMessageContaining("expected either 'url' or 'url-file'");
    }

    @Test
    void shouldSayWhatIsWrongWithAFileWithoutQuotingIt() throws Exception {
        Files.writeString(directory.resolve("password"), "correct horse!");
        Files.writeString(directory.resolve("empty"), "\n");
        Files.writeString(directory.resolve("large"), "A".repeat(4_100));

        assertThat(problemOfSecret("password"))
                .contains("secret-file password is invalid: expected whsec_ and a key in Base64");
        assertThat(problemOfSecret("empty"))
                .contains("secret-file empty is invalid: expected whsec_ and a key in Base64");
        assertThat(problemOfSecret("large")).contains("secret-file large is not a file of at most 4096 bytes");
        assertThat(problemOfSecret("missing")).contains("secret-file missing does not exist in " + directory);
        assertThat(problem("url-file: password"))
                .contains("url-file password is invalid: is not a URL: Illegal character in path at index 7");
    }
}
