package io.hereabouts.bridge.config;

import io.hereabouts.runtime.http.FileDescriptors;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.table.Texts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The addresses on which an edge accepts MQTT connections, and the options of these listeners. Immutable.
 *
 * @param host the address to listen on
 * @param ports the port for each kind of listener; 0 for any free port
 * @param path the URL path for MQTT over WebSocket
 * @param tls required if one of the listeners is encrypted
 * @param maxConnections the limit on the connections of all listeners together; 0 if only the file descriptors
 *     limit them
 * @param proxyProtocol whether each connection must begin with a PROXY header, which names the client's address
 */
public record Listeners(
        String host,
        Map<MqttListener, Integer> ports,
        String path,
        Optional<Tls> tls,
        int maxConnections,
        boolean proxyProtocol) {

    /**
     * The TLS settings of the encrypted listeners.
     *
     * @param identity the edge's certificate and key; read again when a file changes
     * @param authorities the certificates against which client certificates are verified; read again likewise
     * @param client whether clients must present a certificate
     * @param cipherSuites the standard names of all enabled cipher suites, in the order of preference
     */
    public record Tls(
            Identity identity,
            Optional<Authorities> authorities,
            StackSettings.ClientCertificate client,
            List<String> cipherSuites) {}

    /** The files with an edge's certificate and private key. */
    public sealed interface Identity {}

    /**
     * A certificate chain and its key in PEM.
     *
     * @param key equals {@code cert} if one file has both
     * @param keyPassword empty if the key is not encrypted
     */
    public record PemPair(Path cert, Path key, String keyPassword) implements Identity {

        /** Returns the paths without the password, which is safe to log. */
        @Override
        public String toString() {
            return cert + " " + key;
        }
    }

    /** A PKCS #12 or JKS file with a certificate chain and its key. */
    public record Keystore(Store store, String keyPassword) implements Identity {

        /** Returns the path without the passwords, which is safe to log. */
        @Override
        public String toString() {
            return store.toString();
        }
    }

    /** The file with the certificate authorities of clients. */
    public sealed interface Authorities {
        Path file();
    }

    /** Certificate authorities in PEM. */
    public record CaFile(Path file) implements Authorities {}

    /** A keystore or truststore file, with its password. */
    public record Store(Path file, String password) implements Authorities {

        /** Returns the path without the password, which is safe to log. */
        @Override
        public String toString() {
            return file.toString();
        }
    }

    private static final int MAX_PORT = 65_535;
    private static final String NO_IDENTITY =
            "mqtt.tls.cert is missing, expected a PEM file with the edge's certificate, or else mqtt.tls.keystore";

    public Listeners {
        ports = Map.copyOf(new LinkedHashMap<>(ports));
    }

    /** Returns a single listener for unencrypted MQTT over TCP. */
    public static Listeners tcp(String host, int port) {
        return new Listeners(host, Map.of(MqttListener.TCP, port), "/", Optional.empty(), 0, false);
    }

    /**
     * Returns the listeners that the {@code mqtt.*} settings describe, and reads the password files for TLS. Call this
     * method before the process uses TLS, because it also {@linkplain CipherSuites#enable enables cipher suites}.
     *
     * @throws IllegalArgumentException naming every TLS setting that is wrong
     */
    public static Listeners of(StackSettings.Mqtt mqtt) {
        List<String> problems = new ArrayList<>();
        Map<MqttListener, Integer> ports = new LinkedHashMap<>();
        for (MqttListener kind : mqtt.listeners()) {
            ports.put(
                    kind,
                    switch (kind) {
                        case TCP -> mqtt.port();
                        case TLS -> mqtt.tls().port();
                        case WEBSOCKET -> mqtt.websocket().port();
                        case SECURE_WEBSOCKET -> mqtt.websocket().securePort();
                    });
        }
        boolean isEncrypted = ports.keySet().stream().anyMatch(Listeners::isEncrypted);
        if (!isEncrypted && mqtt.tls().cert().isPresent()) {
            problems.add("mqtt.tls.cert is set, but mqtt.listeners has neither 'tls' nor 'secure-websocket'");
        }
        Optional<Tls> tls = isEncrypted ? tls(mqtt.tls(), problems) : Optional.empty();
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
        return new Listeners(
                mqtt.host(), ports, mqtt.websocket().path(), tls, mqtt.maxConnections(), mqtt.proxyProtocol());
    }

    /**
     * Checks that all ports are free, by binding each for a moment. An edge calls this first, so that a port in use
     * fails its start before it has changed anything.
     *
     * @return this
     * @throws IllegalStateException naming the address, the cause and the setting
     */
    public Listeners requireFree() {
        bind(0, "mqtt.host");
        ports.forEach((kind, port) -> bind(port, key(kind)));
        return this;
    }

    private void bind(int port, String setting) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new IllegalStateException(AddressAdvice.cannotListen(host, port, "mqtt", setting, e), e);
        }
    }

    public static boolean isEncrypted(MqttListener kind) {
        return kind == MqttListener.TLS || kind == MqttListener.SECURE_WEBSOCKET;
    }

    void check(List<String> problems) {
        if (host.isBlank()) {
            problems.add("mqtt.host is '" + host + "', expected an address to listen on");
        }
        if (ports.isEmpty()) {
            problems.add("mqtt.listeners is empty, expected tcp, tls, websocket or secure-websocket");
        }
        ports.forEach((kind, port) -> {
            if (port < 0 || port > MAX_PORT) {
                problems.add(key(kind) + " is '" + port + "', expected 0 to " + MAX_PORT);
            }
        });
        long used = ports.values().stream().filter(port -> port != 0).count();
        if (ports.values().stream().filter(port -> port != 0).distinct().count() < used) {
            problems.add("mqtt.listeners has two listeners on the same port: " + ports);
        }
        if (!path.startsWith("/")) {
            problems.add("mqtt.websocket.path is '" + path + "', expected a path that begins with '/'");
        }
        if (maxConnections < 0) {
            problems.add("mqtt.max-connections is '" + maxConnections + "', expected at least 0");
        }
        if (tls.isEmpty() && ports.keySet().stream().anyMatch(Listeners::isEncrypted)) {
            problems.add(NO_IDENTITY);
        }
    }

    /** Returns the name of the setting for the port of a listener. */
    public static String key(MqttListener kind) {
        return switch (kind) {
            case TCP -> "mqtt.port";
            case TLS -> "mqtt.tls.port";
            case WEBSOCKET -> "mqtt.websocket.port";
            case SECURE_WEBSOCKET -> "mqtt.websocket.secure-port";
        };
    }

    private static Optional<Tls> tls(StackSettings.Tls settings, List<String> problems) {
        Optional<Identity> identity = identity(settings, problems);
        boolean requested = settings.clientCertificate() != StackSettings.ClientCertificate.NONE;
        Optional<Authorities> authorities = authorities(settings, requested, problems);
        if (settings.userFromCertificate() && !requested) {
            problems.add("mqtt.tls.user-from-certificate is 'true' but mqtt.tls.client-certificate is 'none'");
        }
        if (settings.cafile().isPresent() && !requested) {
            problems.add("mqtt.tls.cafile is set, but mqtt.tls.client-certificate is 'none', so no client would be"
                    + " asked for a certificate; expected 'required' or 'optional'");
        }
        List<String> suites = CipherSuites.enable(settings.extraCipherSuites().orElse(List.of()), problems);
        return identity.map(
                own -> new Tls(own, requested ? authorities : Optional.empty(), settings.clientCertificate(), suites));
    }

    private static Optional<Identity> identity(StackSettings.Tls settings, List<String> problems) {
        Optional<String> keyPassword =
                settings.keyPasswordFile().flatMap(file -> secret("mqtt.tls.key-password-file", file, problems));
        if (settings.keystore().isPresent()) {
            if (settings.cert().isPresent() || settings.key().isPresent()) {
                problems.add("mqtt.tls.keystore excludes mqtt.tls.cert and mqtt.tls.key");
                return Optional.empty();
            }
            return store("mqtt.tls.keystore", settings.keystore().get(), settings.keystorePasswordFile(), problems)
                    .map(store -> new Keystore(store, keyPassword.orElse(store.password())));
        }
        if (settings.cert().isEmpty()) {
            problems.add(NO_IDENTITY);
            return Optional.empty();
        }
        Path cert = readable("mqtt.tls.cert", settings.cert().get(), problems);
        Path key = settings.key()
                .map(file -> readable("mqtt.tls.key", file, problems))
                .orElse(cert);
        return Optional.of(new PemPair(cert, key, keyPassword.orElse("")));
    }

    private static Optional<Authorities> authorities(
            StackSettings.Tls settings, boolean needed, List<String> problems) {
        if (settings.truststore().isPresent()) {
            if (settings.cafile().isPresent()) {
                problems.add("mqtt.tls.truststore excludes mqtt.tls.cafile");
                return Optional.empty();
            }
            Path file = settings.truststore().get();
            return store("mqtt.tls.truststore", file, settings.truststorePasswordFile(), problems)
                    .map(Authorities.class::cast);
        }
        if (needed && settings.cafile().isEmpty()) {
            problems.add("mqtt.tls.cafile is missing, expected a PEM file with the authorities that sign client"
                    + " certificates, or else mqtt.tls.truststore");
        }
        return settings.cafile().map(file -> new CaFile(readable("mqtt.tls.cafile", file, problems)));
    }

    private static Optional<Store> store(String key, Path file, Optional<Path> passwordFile, List<String> problems) {
        Path store = readable(key, file, problems);
        if (passwordFile.isEmpty()) {
            problems.add(key + "-password-file is missing, expected a file with the password of " + file);
            return Optional.empty();
        }
        return secret(key + "-password-file", passwordFile.get(), problems).map(password -> new Store(store, password));
    }

    /** Returns the absolute path. Symbolic links stay unresolved, because certbot renews a certificate by its link. */
    private static Path readable(String key, Path file, List<String> problems) {
        if (!Files.isReadable(file)) {
            problems.add(PemFiles.problemOfPath(key, file).orElse(key + " is '" + file + "', which cannot be read"));
        }
        return file.toAbsolutePath();
    }

    private static Optional<String> secret(String key, Path file, List<String> problems) {
        try {
            return Optional.of(Texts.decodeUnicode(Files.readAllBytes(file)).strip());
        } catch (IOException e) {
            problems.add(key + " is '" + file + "', which cannot be read: " + Settings.whyUnreadable(e));
            return Optional.empty();
        }
    }

    /** Returns the effective limit on clients: {@link #maxConnections}, or less if file descriptors are lacking. */
    public int maxClients() {
        return Math.min(maxConnections > 0 ? maxConnections : Integer.MAX_VALUE, FileDescriptors.forMqttClients());
    }
}
