package io.hereabouts.console.rules;

import static io.hereabouts.security.Permission.ADMINISTER;
import static io.javalin.http.HandlerType.POST;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.rules.webhook.WebhookUrl;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a secret URL from the console's form out of the rules, by writing it to a new file in the directory of secrets.
 * It never reads, replaces or deletes a file, so the earlier versions of the rules stay usable. Thread-safe.
 */
final class SecretUrls {

    private static final String REMEDY = "put the URL into a file in the trackers' webhooks.secrets-directory, and name"
            + " that file instead of the URL";

    private record Body(@Nullable String url) {}

    private final Optional<Path> directory;

    SecretUrls(Optional<Path> directory) {
        this.directory = directory;
    }

    void addTo(Routes routes) {
        routes.add(
                POST,
                "/api/rules/url-files",
                ADMINISTER,
                request -> Map.of(
                        "file",
                        store(Request.required("url", request.body(Body.class).url()))));
    }

    /**
     * Writes a URL to a file that only the user of this process can read, and returns the name for {@code url-file}.
     *
     * @throws HttpStatusException 400 if the URL is invalid, or 409 if this console cannot write to the directory
     */
    String store(String url) {
        try {
            WebhookUrl.parse(url);
            Path parent = directory.orElseThrow(() -> new HttpStatusException(
                    409, "the URL is a secret, and this console has no directory for secrets; " + REMEDY));
            // A temporary file has an unused name, and no permissions for other users.
            Path file = Files.createTempFile(PrivateFiles.createDirectory(parent), "url-", "");
            Files.write(file, url.getBytes(UTF_8), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Directories.sync(parent);
            return file.getFileName().toString();
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "url: " + e.getMessage());
        } catch (IOException e) {
            throw new HttpStatusException(409, "the console cannot store the secret URL (" + e + "); " + REMEDY);
        }
    }
}
