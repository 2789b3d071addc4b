package io.hereabouts.runtime.http;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Divides the file descriptors of this process ({@code ulimit -n}) among its ports, so that connections cannot use them
 * up. A tenth, and normally at least 2,048, is reserved for files, outgoing connections and an embedded Kafka, which
 * exits if it cannot open a file. Of the rest, MQTT gets 90 %, and each of the two HTTP ports gets 5 %. Immutable.
 */
public final class FileDescriptors {

    private static final int MIN_RESERVE = 2_048;
    private static final long UNRESERVED = unreserved();

    private FileDescriptors() {}

    private static long unreserved() {
        long reported = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : -1;
        long limit = reported > 0 ? Math.min(reported, Integer.MAX_VALUE) : Integer.MAX_VALUE;
        return Math.max(limit / 4, limit - Math.max(MIN_RESERVE, limit / 10));
    }

    /** Returns the limit on all MQTT connections, including those that have not sent a CONNECT. */
    public static int forMqttSockets() {
        return percent(90);
    }

    /** Returns the limit on authenticated MQTT clients. It leaves sockets for clients that reconnect or are refused. */
    public static int forMqttClients() {
        return percent(85);
    }

    static int forHttpPort() {
        return percent(5);
    }

    private static int percent(int share) {
        return (int) (UNRESERVED * share / 100);
    }
}
