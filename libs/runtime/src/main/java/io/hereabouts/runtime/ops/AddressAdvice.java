package io.hereabouts.runtime.ops;

import java.net.BindException;
import java.util.regex.Pattern;

/** The remedies that error messages suggest if an address refuses connections, or cannot be bound. Stateless. */
public final class AddressAdvice {

    private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|\\[?::1]?");

    private AddressAdvice() {}

    /**
     * Returns the advice to start a server that has refused a connection. For a loopback address, the advice names
     * {@code hereabouts up}.
     *
     * @param server the server, such as {@code Kafka} or {@code the edge}
     */
    public static String start(String server, String host) {
        return "start " + server + (LOOPBACK.matcher(host).matches() ? ", for example with 'hereabouts up'" : "");
    }

    /**
     * Describes why a server cannot listen on an address, and names the setting to change.
     *
     * @param section the beginning of the settings for the address, such as {@code http} for {@code http.host}
     * @param portSetting the setting for the port, such as {@code http.port}
     */
    public static String cannotListen(String host, int port, String section, String portSetting, Throwable failure) {
        Throwable cause = Causes.rootOf(failure);
        boolean isInUse = cause instanceof BindException
                && String.valueOf(cause.getMessage()).contains("in use");
        return "cannot listen on " + host + (port == 0 ? "" : ":" + port) + ": "
                + (isInUse
                        ? "the port is in use. Is Hereabouts already running? Stop the other process, or set "
                                + portSetting
                        : cause.getMessage() + "; set " + section + ".host" + (port == 0 ? "" : " or " + portSetting));
    }
}
