package io.hereabouts.console.http;

import io.javalin.http.Context;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.GZIPOutputStream;

/** Gzip compression for response bodies that are compressed once, cached, and sent many times. Stateless. */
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
