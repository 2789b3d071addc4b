package io.hereabouts.console.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;

/**
 * Answers with <code>{"error": "…"}</code> when Jetty refuses a request before it reaches a route, for example because
 * its path is not UTF-8. Stateless.
 */
public final class JsonErrorHandler implements org.eclipse.jetty.server.Request.Handler {

    @Override
    public boolean handle(org.eclipse.jetty.server.Request request, Response response, Callback callback)
            throws IOException {
        String error = Objects.toString(
                request.getAttribute(ErrorHandler.ERROR_MESSAGE), HttpStatus.getMessage(response.getStatus()));
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        response.write(true, ByteBuffer.wrap(Request.JSON.writeValueAsBytes(Map.of("error", error))), callback);
        return true;
    }
}
