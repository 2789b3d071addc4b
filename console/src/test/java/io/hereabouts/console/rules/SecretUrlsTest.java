package io.hereabouts.console.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretUrlsTest {

    private static final String URL = "https://hooks.slack.com/services/SECRET";

    @TempDir
    Path data;

    @Test
    void shouldWriteEachUrlToANewFileThatOthersCannotRead() throws IOException {
        Path directory = data.resolve("secrets");
        SecretUrls urls = new SecretUrls(Optional.of(directory));

        Path first = directory.resolve(urls.store(URL));
        Path second = directory.resolve(urls.store(URL + "2"));

        assertThat(first).hasContent(URL);
        assertThat(second).hasContent(URL + "2");
        assertThat(Files.getPosixFilePermissions(first)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void shouldSayWhyItStoresNothingWithoutQuotingTheUrl() throws IOException {
        assertRefusal(Optional.of(data), "ftp://example.org/SECRET", "url: expected a URL");
        assertThat(data).isEmptyDirectory();
        assertRefusal(Optional.empty(), URL, "put the URL into a file");
        assertRefusal(Optional.of(Files.createFile(data.resolve("file"))), URL, "put the URL into a file");
    }

    private static void assertRefusal(Optional<Path> directory, String url, String reason) {
        assertThatThrownBy(() -> new SecretUrls(directory).store(url))
                .hasMessageContaining(reason)
                .hasMessageNotContaining("SECRET");
    }
}
