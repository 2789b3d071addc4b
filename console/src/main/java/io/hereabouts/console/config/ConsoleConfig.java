package io.hereabouts.console.config;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.runtime.settings.Problems;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.security.SecuritySettings;
import io.hereabouts.world.ResolutionLimits;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;

/**
 * The validated settings of the console. {@link StackSettings.Console} describes the individual settings. Immutable.
 *
 * @param port the HTTP port; 0 selects any free port
 * @param url the URL at which browsers reach the console, without a slash at its end
 * @param edge the URL at which the console connects to an edge as an MQTT client. It always has a port, and the scheme
 *     {@code mqtt}, {@code mqtts}, {@code ws} or {@code wss}.
 * @param stateBytes the heap for the latest state of all entities
 * @param rulesFile the file that owns the rules, so that the console must not change them
 * @param secrets the directory of secrets, if the console shares it with the trackers
 */
public record ConsoleConfig(
        String host,
        int port,
        Optional<URI> url,
        boolean forwardedFor,
        List<String> allowedHosts,
        List<String> allowedOrigins,
        URI edge,
        Optional<TrustManagerFactory> trust,
        Optional<String> backgroundTiles,
        Optional<String> backgroundAttribution,
        Optional<SecuritySettings> security,
        UserPropertyNames names,
        DescriptorLimits descriptors,
        ResolutionLimits resolution,
        Optional<Path> rulesFile,
        Optional<Path> secrets,
        KafkaConnection kafka,
        TopicCatalogue topics,
        Duration edgeTimeout,
        Duration positionMaxAge,
        long stateBytes) {

    private static final int MAX_PORT = 65_535;

    /**
     * Validates the settings and returns the console's configuration.
     *
     * @param mqttPorts the actual ports of the edge that runs in this process, or an empty map if there is no such edge
     * @throws InvalidSettingsException if any setting is invalid; the exception names each invalid setting
     */
    public static ConsoleConfig of(
            StackSettings settings, KafkaConnection kafka, TopicCatalogue topics, Map<MqttListener, Integer> mqttPorts)
            throws InvalidSettingsException {
        StackSettings.Console console = settings.console();
        Problems problems = new Problems();
        problems.collect(() -> port(console.port()));
        long stateBytes = console.stateBytes().orElse(HeapSizes.usableBytes() / 2);
        problems.collect(() -> positive("console.state-bytes", stateBytes));
        ConsoleConfig config = new ConsoleConfig(
                console.host(),
                console.port(),
                problems.collect(() -> console.url().map(ConsoleConfig::publicUrl)),
                console.forwardedFor(),
                problems.collect(() -> console.allowedHosts().orElse(List.of()).stream()
                        .map(text -> hostName(text.strip()))
                        .toList()),
                problems.collect(() -> console.allowedOrigins().orElse(List.of()).stream()
                        .map(text -> origin("console.allowed-origins", text.strip(), "http", "")
                                .toString())
                        .toList()),
                problems.collect(() ->
                        console.edge().map(ConsoleConfig::edge).orElseGet(() -> listener(settings.mqtt(), mqttPorts))),
                problems.collect(() -> console.cafile().map(file -> PemFiles.trust("console.cafile", file))),
                problems.collect(() -> console.backgroundTiles().map(ConsoleConfig::template)),
                console.backgroundAttribution(),
                settings.security()
                        .file()
                        .map(file ->
                                new SecuritySettings(file, settings.security().reload(), false)),
                problems.collect(() ->
                        new UserPropertyNames(settings.mqtt().propertyPrefix().orElse(""))),
                problems.collect(() -> Settings.descriptorLimits(settings)),
                problems.collect(() -> new ResolutionLimits(
                        settings.neighborhood().maxEntities(),
                        settings.neighborhood().maxTime())),
                settings.rules().file(),
                settings.webhooks().secretsDirectory(),
                kafka,
                topics,
                settings.router().edgeTimeout(),
                problems.collect(() -> Settings.positionMaxAge(settings)),
                stateBytes);
        problems.throwIfAny();
        return config;
    }

    public boolean edgeHasTls() {
        return List.of("mqtts", "wss").contains(edge.getScheme());
    }

    /**
     * Returns the host to put into a URL in order to reach a local server that is bound to the given address. A
     * wildcard address becomes {@code 127.0.0.1}, and an IPv6 address gets brackets.
     */
    public static String reachable(String bound) {
        if (bound.equals("0.0.0.0") || bound.equals("::")) {
            return "127.0.0.1";
        }
        return bound.contains(":") && !bound.startsWith("[") ? "[" + bound + "]" : bound;
    }

    private static int port(int port) {
        if (port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException("console.port is " + port + ", expected 0 to " + MAX_PORT);
        }
        return port;
    }

    private static long positive(String key, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(key + " is " + value + ", expected at least 1");
        }
        return value;
    }

    private static String hostName(String text) {
        if (!text.matches("[\\w.-]+")) {
            throw new IllegalArgumentException(
                    "console.allowed-hosts: expected host names without scheme, port and wildcard, such as console");
        }
        return text.toLowerCase(Locale.ROOT);
    }

    private static URI listener(StackSettings.Mqtt mqtt, Map<MqttListener, Integer> ports) {
        MqttListener first = Collections.min(mqtt.listeners());
        String host = "://" + reachable(mqtt.host()) + ":";
        StackSettings.Websocket websocket = mqtt.websocket();
        return URI.create(
                switch (first) {
                    case TCP -> "mqtt" + host + ports.getOrDefault(first, mqtt.port());
                    case TLS ->
                        "mqtts" + host + ports.getOrDefault(first, mqtt.tls().port());
                    case WEBSOCKET -> "ws" + host + ports.getOrDefault(first, websocket.port()) + websocket.path();
                    case SECURE_WEBSOCKET ->
                        "wss" + host + ports.getOrDefault(first, websocket.securePort()) + websocket.path();
                });
    }

    private static URI publicUrl(String text) {
        String origin = text.replaceFirst("(?s)^([^/]*//[^/]*)/.*", "$1");
        String path = text.substring(origin.length()).replaceFirst("/$", "");
        if (!path.matches("(?!/(api|embed|ogc)(/|$))(/[\\w~-][\\w.~-]*)*")) {
            throw new IllegalArgumentException("console.url: expected a path such as /gps/ that consists of letters,"
                    + " digits and -._~, and does not begin with /api/, /embed/ or /ogc/");
        }
        return URI.create(origin("console.url", origin, "http", "[/path]") + path);
    }

    private static URI edge(String text) {
        URI url = origin("console.edge", text, "mqtt", "");
        return url.getPort() > 0 ? url : URI.create(url + (url.getScheme().equals("mqtt") ? ":1883" : ":8883"));
    }

    /**
     * Parses a URL without user and path, and normalizes it the way browsers write the header {@code Origin}: in lower
     * case, and without the default port of HTTP or HTTPS.
     *
     * @param rest what the setting allows after the port, for the error message
     */
    private static URI origin(String key, String text, String scheme, String rest) {
        String wrong =
                "%1$s: expected only %2$s://host[:port]%3$s or %2$ss://host[:port]%3$s, without user and wildcard"
                        .formatted(key, scheme, rest);
        try {
            URI url = new URI(text.toLowerCase(Locale.ROOT)
                    .replaceFirst("/$", "")
                    .replaceFirst("^(?:(http:.*):80|(https:.*):443)$", "$1$2"));
            if (!url.toString().matches(scheme + "s?://[^/@?#]+")
                    || url.getHost() == null
                    || url.getPort() == 0
                    || url.getPort() > MAX_PORT) {
                throw new IllegalArgumentException(wrong);
            }
            return url;
        } catch (URISyntaxException e) {
            // The cause is omitted because its message quotes the URL, which may contain a password.
            throw new IllegalArgumentException(wrong);
        }
    }

    private static String template(String text) {
        if (!Stream.of("{z}", "{x}", "{y}").allMatch(text::contains)
                || !text.replaceAll("\\{[zxy]}", "0").matches("https?://[^{}\\s]+")) {
            throw new IllegalArgumentException(
                    "console.background-tiles: expected an HTTP URL with the placeholders {z}, {x} and {y} only");
        }
        return text;
    }
}
