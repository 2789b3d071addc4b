package io.hereabouts.runtime.ops;

/**
 * The address on which a process serves its metrics and health checks over HTTP.
 *
 * @param host the host name or IP address to bind to
 * @param port the port to listen on, or 0 for any free port
 */
public record OpsAddress(String host, int port) {

    private static final int MAX_PORT = 65_535;

    /**
     * Validates the address.
     *
     * @throws IllegalArgumentException if the host is blank or the port is out of range; the message names the setting
     */
    public OpsAddress {
        if (host.isBlank()) {
            throw new IllegalArgumentException("http.host is blank, expected an address to listen on");
        }
        if (port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException("http.port is " + port + ", expected 0 to " + MAX_PORT);
        }
    }
}
