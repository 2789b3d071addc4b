package io.hereabouts.tracker.webhook;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookSigningException;
import io.hereabouts.rules.webhook.BodyTemplate;
import io.hereabouts.rules.webhook.RefusedAddresses;
import io.hereabouts.rules.webhook.WebhookRule;
import io.hereabouts.rules.webhook.WebhookUrl;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpResponseException;
import org.eclipse.jetty.client.ProxyAuthenticationProtocolHandler;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.client.StringRequestContent;
import org.eclipse.jetty.client.WWWAuthenticationProtocolHandler;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.SocketAddressResolver;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * Makes the HTTP requests of all webhooks, as <a href="https://www.standardwebhooks.com">Standard Webhooks</a>
 * specifies them. No thread waits for a receiver. Receivers are not trusted: their answers are limited in time and
 * size, and their redirects, cookies and challenges are ignored. Thread-safe.
 */
final class Requests implements AutoCloseable {

    /** The time for a request, from the DNS query to the last byte of the answer. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** The limit on the headers of an answer, and also on the part of its body that is read and discarded. */
    private static final int MAX_ANSWER_BYTES = 64 << 10;

    private final HttpClient client = new HttpClient(new HttpClientTransportOverHTTP(/* selectors= */ 1));
    private final Proxies proxies = new Proxies(client.getProxyConfiguration());
    private final SocketAddressResolver dns;
    private final Secrets secrets;
    private final EntityNames names;
    private final Executor threads;
    private final Duration timeout;

    /**
     * Starts the HTTP client.
     *
     * @param threads must start a thread whenever none is free, so that a slow DNS query delays no other webhook
     */
    Requests(Secrets secrets, EntityNames names, Executor threads, Duration timeout) {
        this.secrets = secrets;
        this.names = names;
        this.threads = threads;
        this.timeout = timeout;
        client.setExecutor(threads);
        client.setScheduler(new ScheduledExecutorScheduler("hereabouts-webhook-timeouts", /* daemon= */ true));
        this.dns = new SocketAddressResolver.Async(threads, client.getScheduler(), timeout.toMillis());
        client.setSocketAddressResolver(withoutRefusedAddresses(dns));
        client.setFollowRedirects(false);
        client.setHttpCookieStore(new HttpCookieStore.Empty());
        client.setUserAgentField(new HttpField(HttpHeader.USER_AGENT, "Hereabouts"));
        client.setMaxResponseHeadersSize(MAX_ANSWER_BYTES);
        client.setMaxConnectionsPerDestination(RequestWindow.MAX_REQUESTS);
        client.setDestinationIdleTimeout(TimeUnit.MINUTES.toMillis(2));
        LifeCycle.start(client);
        // The client installs these when it starts.
        client.getContentDecoderFactories().clear();
        client.getProtocolHandlers().remove(WWWAuthenticationProtocolHandler.NAME);
        client.getProtocolHandlers().remove(ProxyAuthenticationProtocolHandler.NAME);
    }

    /** Checks the very addresses to which the client connects, so DNS rebinding cannot get past the check. */
    private static SocketAddressResolver withoutRefusedAddresses(SocketAddressResolver dns) {
        return (host, port, context, promise) -> dns.resolve(
                host,
                port,
                context,
                Promise.from(
                        found -> {
                            List<InetSocketAddress> allowed = found.stream()
                                    .filter(address -> !RefusedAddresses.contains(address.getAddress()))
                                    .toList();
                            if (allowed.isEmpty()) {
                                promise.failed(new ConnectException(RefusedAddresses.REASON));
                            } else {
                                promise.succeeded(allowed);
                            }
                        },
                        promise::failed));
    }

    /** Makes one attempt to send an event. Blocks only to read files and names. The future never fails. */
    CompletableFuture<AttemptOutcome> post(WebhookRule rule, WebhookEvent event) {
        String body;
        try {
            body = bodyOf(rule, event);
        } catch (JsonProcessingException | RuntimeException e) {
            return CompletableFuture.completedFuture(AttemptOutcome.refused("the template fails: " + e.getMessage()));
        }
        try {
            WebhookTarget target = secrets.target(rule);
            Proxies.Tag tag = proxies.tagFor(rule.name(), target.url());
            Request request = request(rule, target, event.id(), body).tag(tag);
            return tag.proxy()
                    .map(proxy -> sendThroughProxy(request).thenApply(outcome -> outcome.through(proxy.asString())))
                    .orElseGet(() -> send(request, timeout));
        } catch (Secrets.UnusableException e) {
            return CompletableFuture.completedFuture(AttemptOutcome.failed(String.valueOf(e.getMessage())));
        } catch (WebhookSigningException | RuntimeException e) {
            return CompletableFuture.completedFuture(AttemptOutcome.failed(describe(e)));
        }
    }

    private CompletableFuture<AttemptOutcome> send(Request request, Duration within) {
        AnswerListener answer = new AnswerListener();
        request.timeout(Math.max(1, within.toMillis()), TimeUnit.MILLISECONDS).send(answer);
        return answer.outcome;
    }

    /**
     * Checks the addresses of the receiver, because the client itself resolves only the name of the proxy.
     *
     * <p>The proxy gets the name, because a virtual host needs it. With HTTPS, it is enough that the proxy can resolve
     * the name. Such a request is sent only after the server has shown a certificate for that name, which a metadata
     * service cannot do.
     */
    private CompletableFuture<AttemptOutcome> sendThroughProxy(Request request) {
        long start = System.nanoTime();
        boolean isTls = HttpScheme.HTTPS.is(request.getScheme());
        Promise.Completable<List<InetSocketAddress>> addresses = new Promise.Completable<>();
        dns.resolve(request.getHost(), 0, Map.of(), addresses);
        return addresses
                .exceptionallyCompose(e -> isTls && e instanceof UnknownHostException
                        ? CompletableFuture.completedFuture(List.of())
                        : CompletableFuture.failedFuture(e))
                .thenCompose(found -> {
                    if (found.stream().anyMatch(address -> RefusedAddresses.contains(address.getAddress()))) {
                        return CompletableFuture.failedFuture(new ConnectException(RefusedAddresses.REASON));
                    }
                    return send(request, timeout.minusNanos(System.nanoTime() - start));
                })
                .exceptionally(e -> AttemptOutcome.failed(describe(Objects.requireNonNullElse(e.getCause(), e))));
    }

    private String bodyOf(WebhookRule rule, WebhookEvent event) throws JsonProcessingException {
        ObjectNode members = JsonMappers.WITH_PAYLOADS.readValue(event.json(), ObjectNode.class);
        if (rule.body().isEmpty()) {
            Map<String, String> known = namesIn(members);
            return event.jsonWithNames(
                    known.get(members.path("entity").asText()),
                    known.get(members.path("geofence").asText()));
        }
        BodyTemplate template = rule.body().get();
        return template.render(template.usesWording() ? rule.wording().addTo(members, namesIn(members)) : members);
    }

    private Map<String, String> namesIn(ObjectNode event) {
        Map<String, String> known = new HashMap<>(names.of(
                Stream.of("entity", "geofence")
                        .filter(event::hasNonNull)
                        .map(member -> event.path(member).asText())
                        .toList(),
                threads));
        // A geofence that was deleted has its name only in the event.
        if (event.at("/properties/name").isTextual()) {
            known.putIfAbsent(
                    event.path("geofence").asText(),
                    event.at("/properties/name").textValue());
        }
        return known;
    }

    private Request request(WebhookRule rule, WebhookTarget target, String id, String body)
            throws Secrets.UnusableException, WebhookSigningException {
        WebhookUrl url = target.url();
        long now = Instant.now().getEpochSecond();
        StringJoiner signatures = new StringJoiner(" ");
        for (Webhook signer : secrets.signers(rule)) {
            signatures.add(signer.sign(id, now, body));
        }
        String contentType = rule.body().map(BodyTemplate::contentType).orElse(BodyTemplate.JSON_TYPE);
        return client.POST(url.uri())
                .host(url.host())
                .headers(headers -> {
                    target.headers().forEach(headers::put);
                    headers.put(HttpServer.WEBHOOK_ID_HEADER, id).put("webhook-timestamp", now);
                    if (signatures.length() > 0) {
                        headers.put("webhook-signature", signatures.toString());
                    }
                })
                .body(new StringRequestContent(contentType, body, StandardCharsets.UTF_8));
    }

    /** Describes a failure. Jetty's own messages are not used, because some of them contain the path of the URL. */
    private String describe(Throwable failure) {
        return switch (failure) {
            case TimeoutException _, SocketTimeoutException _ -> "no answer within " + timeout.toSeconds() + " s";
            case UnknownHostException _ -> "the host name cannot be resolved";
            case ConnectException _, NoRouteToHostException _ -> "cannot connect: " + failure.getMessage();
            case HttpResponseException refusal
            when HttpMethod.CONNECT.is(refusal.getResponse().getRequest().getMethod()) ->
                "CONNECT was answered with HTTP " + refusal.getResponse().getStatus();
            case SSLException _ -> "TLS has failed: " + Causes.rootOf(failure).getMessage();
            default ->
                "the connection has ended without a valid HTTP answer ("
                        + failure.getClass().getSimpleName() + ")";
        };
    }

    private final class AnswerListener implements Response.Listener {
        private final CompletableFuture<AttemptOutcome> outcome = new CompletableFuture<>();
        private long bytes;

        @Override
        public void onContent(Response response, ByteBuffer content) {
            bytes += content.remaining();
            if (bytes > MAX_ANSWER_BYTES) {
                var _ = response.abort(new IOException("The answer is too long"));
            }
        }

        /** Decides by the status if one has arrived, whatever has happened to the rest of the answer. */
        @Override
        public void onComplete(Result result) {
            Response response = result.getResponse();
            outcome.complete(
                    result.isFailed() && response.getStatus() < 200
                            ? AttemptOutcome.failed(describe(result.getFailure()))
                            : AttemptOutcome.of(
                                    response.getStatus(),
                                    response.getHeaders().get(HttpHeader.RETRY_AFTER),
                                    Instant.now()));
        }
    }

    @Override
    public void close() {
        LifeCycle.stop(client);
    }
}
