package io.hereabouts.runtime.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/**
 * Copies the body of one response within its limits, and decompresses it. The JDK's client has no timeout for a body, so
 * another thread reads it, and the caller waits. The caller must close the body afterwards, which ends that thread.
 */
final class BodyTransfer {

    /** The start of an HTML page. The media type proves nothing, because many scripts send JSON as text/html. */
    private static final Pattern HTML = Pattern.compile("(?i)\\W*<(!doctype html|html|head|body)\\b");

    private static final int EXAMINED_BYTES = 100;

    private final InputStream from;
    private final OutputStream to;
    private final Allowance allowance;
    private volatile long lastReadNanos = System.nanoTime();

    BodyTransfer(InputStream from, OutputStream to, Allowance allowance) {
        this.from = from;
        this.to = to;
        this.allowance = allowance;
    }

    /** Copies the body, and returns whether it was in gzip. */
    boolean run() throws FetchException, InterruptedException {
        FutureTask<Boolean> copy = new FutureTask<>(this::copy);
        DaemonThreads.named("hereabouts-fetch").newThread(copy).start();
        while (true) {
            long untilLimit = allowance.remainingTime().toNanos();
            long untilIdle = HttpResource.IDLE_TIMEOUT.toNanos() - (System.nanoTime() - lastReadNanos);
            if (untilIdle <= 0) {
                throw new FetchException("the answer has stalled for " + HttpResource.IDLE_TIMEOUT.toSeconds() + " s");
            }
            try {
                return copy.get(Math.min(untilLimit, untilIdle), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                // The next round decides which limit has been reached, if any.
            } catch (ExecutionException e) {
                throw e.getCause() instanceof FetchException refused
                        ? refused
                        : new FetchException(
                                "the answer is incomplete: " + Causes.rootOf(e).getMessage());
            }
        }
    }

    private boolean copy() throws IOException {
        InputStream received = new BufferedInputStream(new Limited(from, /* isDecompressed= */ false));
        received.mark(2);
        boolean isGzip = (received.read() | received.read() << 8) == GZIPInputStream.GZIP_MAGIC;
        received.reset();
        try (InputStream body =
                new Limited(isGzip ? new GZIPInputStream(received) : received, /* isDecompressed= */ true)) {
            byte[] start = body.readNBytes(EXAMINED_BYTES);
            if (start.length == 0 || HTML.matcher(new String(start, UTF_8)).lookingAt()) {
                throw new FetchException("the answer is " + (start.length == 0 ? "empty" : "an HTML page, not data"));
            }
            to.write(start);
            body.transferTo(to);
            return isGzip;
        }
    }

    /** Fails when more bytes than the limit have been read. */
    private final class Limited extends FilterInputStream {
        private final boolean isDecompressed;

        Limited(InputStream in, boolean isDecompressed) {
            super(in);
            this.isDecompressed = isDecompressed;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = in.read(buffer, offset, length);
            lastReadNanos = System.nanoTime();
            allowance.charge(Math.max(0, count), isDecompressed);
            return count;
        }
    }
}
