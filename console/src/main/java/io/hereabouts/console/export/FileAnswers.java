package io.hereabouts.console.export;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.console.http.Gzip;
import io.hereabouts.console.http.OriginPolicy;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends files of any size. A file of several pages is streamed, so its status is sent before a page can fail. The
 * connection is then aborted, which every HTTP/1.1 client reports as an error. Thread-safe.
 */
public final class FileAnswers {

    private static final Logger LOG = LoggerFactory.getLogger(FileAnswers.class);
    private static final int MAX_HEADER_LENGTH = 500;
    private static final int BUFFER_BYTES = 32 << 10;

    /** Jetty aborts the connection for this status. */
    private static final int ABORT = -1;

    /** Ends a whole file on request, for a client whose proxy takes an aborted connection for the end of the body. */
    private static final int END_MARK = 4;

    public interface Format {
        Export begin(Writer out) throws IOException;
    }

    /** Each stream holds a thread and two pages, for as long as its client takes. */
    private final Shares streams = new Shares("downloads", 6, Duration.ZERO);

    /**
     * Answers a request with a file.
     *
     * @param name the words for the name of the file
     * @param format {@code gpx}, or a kind of CSV
     * @throws HttpStatusException 429 if too many files are being streamed
     */
    public void send(Request request, String name, String format, Format export, Export.Page first, Export.Source rest)
            throws Exception {
        Context http = request.http();
        boolean isStreamed = first.next() != null;
        Shares.Permit permit = isStreamed ? streams.acquire(request.caller().owner()) : () -> {};
        try (permit) {
            boolean isGpx = format.equals("gpx");
            String file = name.strip().replaceAll("\\W+", "-") + (isGpx ? ".gpx" : ".csv");
            http.status(200)
                    .contentType(isGpx ? "application/gpx+xml" : "text/csv; charset=utf-8")
                    .header("Content-Disposition", "attachment; filename=\"" + file + "\"");
            boolean isCompressed = Gzip.negotiate(http);
            if (isStreamed) {
                http.header(HttpServer.BUFFERING_HEADER, "no");
                if (http.method().equals(HandlerType.HEAD)) {
                    http.res().flushBuffer();
                    return;
                }
            }
            OutputStream body = http.res().getOutputStream();
            OutputStream bytes = isCompressed ? new GZIPOutputStream(body, BUFFER_BYTES, /* syncFlush= */ true) : body;
            Writer out = new BufferedWriter(new OutputStreamWriter(bytes, UTF_8), BUFFER_BYTES);
            try {
                export.begin(out).writeAll(first, rest, (_, _) -> out.flush());
                if ("true".equals(http.header("End-Mark"))) {
                    out.write(END_MARK);
                }
                out.close();
            } catch (Exception | OutOfMemoryError e) {
                abort(http, out, e);
            }
        }
    }

    private static void abort(Context http, Writer out, Throwable cause) throws IOException {
        if (!(cause instanceof IOException
                || cause instanceof HttpStatusException
                || cause instanceof WorldUnavailableException)) {
            LOG.error("Failed to answer {} {}", http.method(), http.path(), cause);
        }
        try {
            out.flush();
        } catch (IOException e) {
            LOG.debug("The client of {} has left", http.path(), e);
        }
        http.res().sendError(ABORT);
    }

    /** Adds the warnings of an answer as headers, because a file has no place for them. */
    public static void warn(Request request, Collection<String> warnings) {
        for (String warning : warnings) {
            request.http()
                    .res()
                    .addHeader(
                            "History-Warning",
                            Excerpt.of(warning, MAX_HEADER_LENGTH).replaceAll("[^ -~]", "?"));
        }
    }

    /** Adds the header that names the next page of a file. */
    public static void linkToNext(Request request, String after) {
        Context http = request.http();
        String path = URI.create(OriginPolicy.baseOfLinks(http)).getPath() + http.path();
        Map<String, List<String>> query = new TreeMap<>(QueryParameters.split(http.queryString()));
        query.put("after", List.of(after));
        String encoded = query.entrySet().stream()
                .flatMap(each ->
                        each.getValue().stream().map(value -> each.getKey() + "=" + URLEncoder.encode(value, UTF_8)))
                .collect(Collectors.joining("&", "?", ""));
        http.header("Link", "<" + path + encoded + ">; rel=\"next\"");
    }
}
