package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.webhook.WebhookUrl;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.eclipse.jetty.client.HttpProxy;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.ProxyConfiguration;

/**
 * Makes Jetty's client follow the JVM's settings for HTTP proxies, such as {@code https.proxyHost} and {@code
 * http.nonProxyHosts}, which Jetty does not read. Like Java's own HTTP client, it ignores SOCKS proxies. Thread-safe.
 */
final class Proxies {

    /**
     * The tag of a request, which selects its proxy. The tag also gives each webhook connections of its own, even if
     * another webhook has the same host.
     */
    record Tag(String webhook, Optional<Origin.Address> proxy) {}

    private final ProxyConfiguration configuration;
    private final Set<Origin.Address> configured = new HashSet<>();

    Proxies(ProxyConfiguration configuration) {
        this.configuration = configuration;
    }

    Tag tagFor(String webhook, WebhookUrl url) {
        Optional<Origin.Address> proxy =
                ProxySelector.getDefault().select(URI.create(url.uri().getScheme() + "://" + url.host())).stream()
                        .findFirst()
                        .filter(first -> first.type() == Proxy.Type.HTTP)
                        .map(first -> (InetSocketAddress) first.address())
                        .map(address -> new Origin.Address(address.getHostString(), address.getPort()));
        proxy.ifPresent(this::configure);
        return new Tag(webhook, proxy);
    }

    private synchronized void configure(Origin.Address proxy) {
        if (configured.add(proxy)) {
            configuration.addProxy(new HttpProxy(proxy, /* secure= */ false) {
                @Override
                public boolean matches(Origin origin) {
                    return origin.getTag() instanceof Tag tag && tag.proxy().equals(Optional.of(proxy));
                }
            });
        }
    }
}
