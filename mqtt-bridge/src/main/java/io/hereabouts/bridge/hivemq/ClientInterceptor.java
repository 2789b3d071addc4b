package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.ClientContext;

/** Intercepts one kind of packet on every connection. Thread-safe. */
interface ClientInterceptor {

    /** Adds its interceptors to a connection that has been authenticated. */
    void install(Connection connection, ClientContext context);
}
