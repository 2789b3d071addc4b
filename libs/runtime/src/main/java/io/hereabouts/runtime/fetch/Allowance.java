package io.hereabouts.runtime.fetch;

import io.hereabouts.runtime.fetch.HttpResource.Limits;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** What is left of the {@link Limits} of one answer, for all its pages and redirects. Thread-safe. */
final class Allowance {

    private final Limits limits;
    private final long startNanos = System.nanoTime();
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong decompressed = new AtomicLong();

    Allowance(Limits limits) {
        this.limits = limits;
    }

    /** @throws FetchException if no time is left */
    Duration remainingTime() throws FetchException {
        Duration remaining = limits.time().minusNanos(System.nanoTime() - startNanos);
        if (remaining.toNanos() <= 0) {
            throw new FetchException(
                    "the answer has not ended within " + limits.time().toSeconds() + " s");
        }
        return remaining;
    }

    /** @throws FetchException if the answer has become too large, before or after decompression */
    void charge(int bytes, boolean isDecompressed) throws FetchException {
        if ((isDecompressed ? decompressed : received).addAndGet(bytes) > limits.bytes()) {
            throw new FetchException("the answer has more than " + limits.bytes() + " bytes");
        }
    }
}
