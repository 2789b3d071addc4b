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
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.client.HttpClient;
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
    private final Secrets secrets;
    private final EntityNames names;
    private final Duration timeout;

    /**
     * Starts the HTTP client.
     *
     * @param threads must start a thread whenever none is free, so that a slow DNS query delays no other webhook
     */
    Requests(Secrets secrets, EntityNames names, Executor threads, Duration timeout) {
        this.secrets = secrets;
        this.names = names;
        this.timeout = timeout;
        client.setExecutor(threads);
        client.setScheduler(new ScheduledExecutorScheduler("hereabouts-webhook-timeouts", /* daemon= */ true));
        client.setSocketAddressResolver(withoutRefusedAddresses(
                new SocketAddressResolver.Async(threads, client.getScheduler(), timeout.toMillis())));
        client.setFollowRedirects(false);
        client.setHttpCookieStore(new HttpCookieStore.Empty());
        client.setUserAgentField(new HttpField(HttpHeader.USER_AGENT, "Hereabouts"));
        client.setMaxResponseHeadersSize(MAX_ANSWER_BYTES);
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
            AnswerListener answer = new AnswerListener();
            request(rule, event.id(), body).send(answer);
            return answer.outcome;
        } catch (Secrets.UnusableException e) {
            return CompletableFuture.completedFuture(AttemptOutcome.failed(String.valueOf(e.getMessage())));
        } catch (WebhookSigningException | RuntimeException e) {
            return CompletableFuture.completedFuture(AttemptOutcome.failed(describe(e)));
        }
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
        return names.of(Stream.of("entity", "geofence")
                .filter(event::hasNonNull)
                .map(member -> event.path(member).asText())
                .toList());
    }

    private Request request(WebhookRule rule, String id, String body)
            throws Secrets.UnusableException, WebhookSigningException {
        WebhookUrl url = secrets.url(rule);
        long now = Instant.now().getEpochSecond();
        StringJoiner signatures = new StringJoiner(" ");
        for (Webhook signer : secrets.signers(rule)) {
            signatures.add(signer.sign(id, now, body));
        }
        String contentType = rule.body().map(BodyTemplate::contentType).orElse(BodyTemplate.JSON_TYPE);
        return client.POST(url.uri())
                .host(url.host())
                // The tag gives each webhook connections of its own, even if another webhook has the same host.
                .tag(rule.name())
                .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .headers(headers -> {
                    headers.put(HttpServer.WEBHOOK_ID_HEADER, id).put("webhook-timestamp", now);
                    if (signatures.length() > 0) {
                        headers.put("webhook-signature", signatures.toString());
                    }
                    url.authorization().ifPresent(value -> headers.put(HttpHeader.AUTHORIZATION, value));
                })
                .body(new StringRequestContent(contentType, body, StandardCharsets.UTF_8));
    }

    /** Describes a failure. Jetty's own messages are not used, because some of them contain the path of the URL. */
    private String describe(Throwable failure) {
        if (failure instanceof TimeoutException || failure instanceof SocketTimeoutException) {
            return "no answer within " + timeout.toSeconds() + " s";
        }
        if (failure instanceof UnknownHostException) {
            return "the host name cannot be resolved";
        }
        if (failure instanceof ConnectException || failure instanceof NoRouteToHostException) {
            return "cannot connect: " + failure.getMessage();
        }
        if (failure instanceof SSLException) {
            return "TLS has failed: " + Causes.rootOf(failure).getMessage();
        }
        return "the connection has ended without a valid HTTP answer ("
                + failure.getClass().getSimpleName() + ")";
    }

    private final class AnswerListener implements Response.Listener {
        private final CompletableFuture<AttemptOutcome> outcome = new CompletableFuture<>();
        private long bytes;

        @Override
        public void onContent(Response response, ByteBuffer content) {
            bytes += content.remaining();
            if (bytes > MAX_ANSWER_BYTES) {
                var unused = response.abort(new IOException("The answer is too long"));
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
