package io.hereabouts.cli.connect;

import io.hereabouts.cli.common.HeaderFileOption;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.FeedSourceConfig;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.settings.DurationConverter;
import io.hereabouts.runtime.settings.PemFiles;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of a source that polls an HTTP feed. */
final class FeedOptions {

    private static final int ID_BYTES = 6;

    @Option(
            names = "--every",
            paramLabel = "DURATION",
            description = "the time between two polls of a feed, such as 15s or 2m, unless the feed asks for more")
    private String every = "30s";

    @Option(
            names = "--remove",
            description = "remove all items of a feed that you no longer poll, and exit; stop its source first")
    boolean remove;

    @Mixin
    private HeaderFileOption headerFile = new HeaderFileOption();

    /**
     * @param id the name of the source, or null to derive it from the URL
     * @param mapping null to try the ready rules
     * @param authorities null to trust the certificate authorities that Java trusts
     */
    FeedSourceConfig config(
            String url, @Nullable String id, @Nullable RowMapping mapping, @Nullable Path authorities, PrintWriter out)
            throws InputException {
        if (id == null && url.contains("${")) {
            throw new InputException(
                    "name the source with --id, because a URL with a variable does not identify its feed");
        }
        List<String> headers = headerFile.lines();
        HttpResource feed = InputException.checked("", () -> HttpResource.of(url, headers, System::getenv));
        if (authorities != null) {
            Path file = authorities;
            feed = feed.trusting(InputException.checked("", () -> PemFiles.trust("--source-cafile", file)));
        }
        Duration interval = InputException.checked("--every: ", () -> DurationConverter.parse(every));
        if (interval.isZero() || interval.compareTo(Duration.ofDays(1)) > 0) {
            throw new InputException("--every is " + every + ", expected more than 0 and at most 1d");
        }
        return new FeedSourceConfig(id == null ? idOf(url) : id, feed, mapping, interval, line -> {
            out.println(line);
            out.flush();
        });
    }

    private static String idOf(String url) {
        byte[] hash = Sha256.newDigest().digest(url.getBytes(StandardCharsets.UTF_8));
        return "feed-" + HexFormat.of().formatHex(hash, 0, ID_BYTES);
    }
}
