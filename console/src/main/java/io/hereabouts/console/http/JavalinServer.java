package io.hereabouts.console.http;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.javalin.Javalin;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.json.JavalinJackson;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.ee10.servlet.ServletHolder;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs Javalin, which routes the console's requests, as a servlet in an {@link HttpServer}. Stateless. */
public final class JavalinServer {

    private static final Logger LOG = LoggerFactory.getLogger(JavalinServer.class);
    private static final Pattern ADDRESS = Pattern.compile("[0-9A-Fa-f:.]{2,45}");
    private static final HttpServer.Limits LIMITS = new HttpServer.Limits(380, 64 << 10, Request.MAX_BODY_BYTES);

    private JavalinServer() {}

    /**
     * Starts a server with the routes that {@code addRoutes} adds.
     *
     * @param isFile tests whether a name, such as {@code map/map.js}, is that of a static file
     * @throws IOException if the server cannot listen on the address; the message names the settings to change
     */
    public static HttpServer start(
            ConsoleConfig console, MeterRegistry metrics, Predicate<String> isFile, Consumer<RoutesConfig> addRoutes)
            throws IOException {
        String host = console.host();
        int port = console.port();
        Javalin javalin = Javalin.create(config -> {
            config.startup.startupWatcherEnabled = false;
            config.jsonMapper(new JavalinJackson(Request.JSON, false));
            config.requestLogger.http((http, millis) -> metrics.counter(
                            "hereabouts.console.requests", "status", String.valueOf(http.statusCode()))
                    .increment());
            config.router.javaLangErrorHandler(JavalinServer::fail);
            if (console.forwardedFor()) {
                config.contextResolver.ip = JavalinServer::forwardedAddress;
            }
            addRoutes.accept(config.routes);
        });
        var servlets = new ServletContextHandler();
        String publicPath = console.url().map(URI::getPath).orElse("");
        servlets.addFilter(new PathPrefixes(publicPath, isFile), "/*", EnumSet.of(DispatcherType.REQUEST));
        servlets.addServlet(new ServletHolder(javalin.javalinServlet()), "/*");
        try {
            return HttpServer.start(
                    "hereabouts-console", new InetSocketAddress(host, port), LIMITS, servlets, JavalinServer::refuse);
        } catch (IOException e) {
            throw new IOException(AddressAdvice.cannotListen(host, port, "console", "console.port", e), e);
        }
    }

    /** Returns the last address in {@code X-Forwarded-For}. The proxy has added it, and the client any earlier ones. */
    private static String forwardedAddress(Context http) {
        String all = String.join(",", Collections.list(http.req().getHeaders("X-Forwarded-For")));
        String last = all.substring(all.lastIndexOf(',') + 1).strip();
        return ADDRESS.matcher(last).matches() ? last : http.req().getRemoteAddr();
    }

    /** Passes an error such as {@link OutOfMemoryError} on to {@link #refuse}. Javalin would send an empty body. */
    private static void fail(HttpServletResponse response, Error error) {
        LOG.error("Failed to answer a request", error);
        try {
            response.sendError(500, Routes.INTERNAL_ERROR);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Answers with an {@link ErrorBody} when Jetty refuses a request before it reaches a route, for example
     * because its path is not UTF-8.
     */
    private static boolean refuse(org.eclipse.jetty.server.Request request, Response response, Callback callback)
            throws IOException {
        String error = Objects.toString(
                request.getAttribute(ErrorHandler.ERROR_MESSAGE), HttpStatus.getMessage(response.getStatus()));
        var body = new ErrorBody(error, ErrorCode.of(response.getStatus()), null, null, null);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        response.write(true, ByteBuffer.wrap(Request.JSON.writeValueAsBytes(body)), callback);
        return true;
    }
}
