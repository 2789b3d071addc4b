package io.hereabouts.perf.chaos;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The longest time for which a client has waited for an answer to one of a series of numbered requests. The requests
 * take turns in several ordered streams, such as the messages of entities. An answer also ends the wait for the earlier
 * requests of its stream, which were refused or lost. Times are values of {@link System#nanoTime}. Thread-safe.
 */
final class Delays {

    private final int streams;
    private final NavigableMap<Long, Long> sentAt = new TreeMap<>();
    private long longest;

    /** @param streams the number of streams; request {@code n} belongs to the stream {@code n % streams} */
    Delays(int streams) {
        this.streams = streams;
    }

    /** Notes a request. The numbers must increase. */
    synchronized void sent(long number, long now) {
        sentAt.put(number, now);
    }

    synchronized void answered(long number, long now) {
        var earlier = sentAt.headMap(number, true).entrySet().iterator();
        while (earlier.hasNext()) {
            Map.Entry<Long, Long> request = earlier.next();
            if ((number - request.getKey()) % streams == 0) {
                longest = Math.max(longest, now - request.getValue());
                earlier.remove();
            }
        }
    }

    /** Returns whether all requests from before this time have been answered. */
    synchronized boolean isAnsweredUpTo(long time) {
        return sentAt.isEmpty() || sentAt.firstEntry().getValue() - time >= 0;
    }

    /** Returns the longest delay since the last call, in seconds. */
    synchronized double takeLongest() {
        double seconds = longest / 1e9;
        longest = 0;
        return seconds;
    }
}
