package io.hereabouts.console.http;

import io.hereabouts.runtime.http.HttpStatusException;
import io.javalin.http.Context;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Gzip for the bodies of requests, and for response bodies that are compressed once, cached, and sent many times.
 * Stateless.
 */
public final class Gzip {

    private Gzip() {}

    public static byte[] compress(byte[] content) {
        var bytes = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(bytes)) {
            gzip.write(content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /**
     * Undoes the {@code Content-Encoding} of a request's body.
     *
     * @param limit the number of bytes after which decompression stops, because a small body can expand a thousandfold
     * @throws HttpStatusException 415 if the encoding is not gzip, or 400 if the body does not have that encoding
     */
    static byte[] decode(Context http, byte[] body, int limit) {
        String encoding = String.join(", ", Collections.list(http.req().getHeaders("Content-Encoding")));
        if (body.length == 0 || encoding.matches("(?i)|identity")) {
            return body;
        }
        if (!encoding.matches("(?i)(x-)?gzip")) {
            http.header("Accept-Encoding", "gzip");
            throw new HttpStatusException(415, "Content-Encoding: is '" + encoding + "', expected gzip or none");
        }
        try (var gzip = new GZIPInputStream(new ByteArrayInputStream(body))) {
            return gzip.readNBytes(limit);
        } catch (IOException | StackOverflowError e) {
            // GZIPInputStream recurses for each empty member of a gzip stream.
            throw new HttpStatusException(400, "body: is not valid gzip, although Content-Encoding says so");
        }
    }

    /**
     * Returns whether the client accepts gzip. If so, sets {@code Content-Encoding}, and the caller must send the
     * compressed body. Javalin's own compression is turned off for this response in either case.
     */
    public static boolean negotiate(Context http) {
        http.disableCompression().res().addHeader("Vary", "Accept-Encoding");
        boolean accepted = String.valueOf(http.header("Accept-Encoding")).contains("gzip");
        if (accepted) {
            http.header("Content-Encoding", "gzip");
        }
        return accepted;
    }
}
