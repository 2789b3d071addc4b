package io.hereabouts.runtime.settings;

import io.hereabouts.model.entity.Category;
import io.smallrye.config.ConfigMapping;
import io.smallrye.config.WithDefault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Every setting of Hereabouts, with its default: what {@code docs/reference/configuration.md} lists. Read by {@link
 * Settings}. Durations are written {@code 500ms}, {@code 10s}, {@code 5m}, {@code 1h} or {@code 7d}.
 */
@ConfigMapping(prefix = "hereabouts")
public interface StackSettings {

    /** Directory for the embedded stack's Kafka, an edge's id and a tracker's state store. */
    @WithDefault("data")
    Path data();

    Kafka kafka();

    Topics topics();

    Mqtt mqtt();

    Security security();

    Devices devices();

    Edge edge();

    Field field();

    Overlay overlay();

    Neighborhood neighborhood();

    Resolver resolver();

    Router router();

    Tracker tracker();

    World world();

    Http http();

    Console console();

    /** Where Kafka is. */
    interface Kafka {
        /** {@code host:port,…}; absent: a broker inside this process. */
        Optional<String> bootstrapServers();

        /** Port of the broker inside this process on 127.0.0.1; 0 for any free one. */
        @WithDefault("9092")
        int port();

        /** How long a process waits at its start until Kafka, its topics and its database are there. */
        @WithDefault("2m")
        Duration startTimeout();

        /**
         * A properties file with further client settings, for secret ones. Its keys are the client's own, without a
         * prefix.
         */
        Optional<Path> settingsFile();

        /** Further client settings, passed through to every Kafka client. */
        Map<String, String> settings();
    }

    /** The Kafka topics. */
    interface Topics {
        /** What every name begins with. */
        @WithDefault("hereabouts.")
        String prefix();

        /** Partitions of publications and filters. */
        @WithDefault("12")
        int partitions();

        @WithDefault("1")
        short replication();

        /** How long publications are kept; deliveries wait seven times as long for an offline session. */
        @WithDefault("1d")
        Duration retention();
    }

    /** The MQTT listeners. */
    interface Mqtt {
        /** Which listeners there are. */
        @WithDefault("tcp")
        List<MqttListener> listeners();

        @WithDefault("127.0.0.1")
        String host();

        /** Port of {@link MqttListener#TCP}. Any port may be 0, which means any free one. */
        @WithDefault("1883")
        int port();

        Websocket websocket();

        Tls tls();

        /** Largest packet that a client may send, in bytes. */
        @WithDefault("1800000")
        int maxPacket();

        /** Clients that may be connected at a time; 0 for any number. */
        @WithDefault("0")
        int maxConnections();

        /** Whether each connection has to begin with a PROXY header, version 1 or 2, as load balancers send it. */
        @WithDefault("false")
        boolean proxyProtocol();

        /** Put before the names of all user properties of Hereabouts. */
        Optional<String> propertyPrefix();
    }

    /** How clients reach the broker. */
    enum MqttListener {
        TCP,
        TLS,
        WEBSOCKET,
        SECURE_WEBSOCKET
    }

    /** MQTT over WebSocket. */
    interface Websocket {
        @WithDefault("8000")
        int port();

        /** Port of {@link MqttListener#SECURE_WEBSOCKET}. */
        @WithDefault("8443")
        int securePort();

        @WithDefault("/mqtt")
        String path();
    }

    /** The certificates for {@link MqttListener#TLS} and {@link MqttListener#SECURE_WEBSOCKET}. */
    interface Tls {
        @WithDefault("8883")
        int port();

        /** Key and certificate of the edge; PKCS #12 or JKS. */
        Optional<Path> keystore();

        Optional<Path> keystorePasswordFile();

        /** Absent: the key has the password of the keystore. */
        Optional<Path> keyPasswordFile();

        /** The certificate authorities that are trusted for client certificates. */
        Optional<Path> truststore();

        Optional<Path> truststorePasswordFile();

        @WithDefault("none")
        ClientCertificate clientCertificate();

        /** Whether the common name of its certificate is a client's user name. */
        @WithDefault("false")
        boolean userFromCertificate();
    }

    /** Whether a client authenticates with a certificate. */
    enum ClientCertificate {
        NONE,
        OPTIONAL,
        REQUIRED
    }

    /** Authentication and authorization. */
    interface Security {
        /** The security file; absent: everybody may do everything. */
        Optional<Path> file();

        /** How often that file, the devices file and the tracker file are checked for changes. */
        @WithDefault("5s")
        Duration reload();
    }

    /** Clients that cannot send user properties. */
    interface Devices {
        /** The devices file; absent: there are no rules and no named subscriptions. */
        Optional<Path> file();
    }

    /** The bridge between MQTT and Kafka. */
    interface Edge {
        @WithDefault("ordinary")
        Mode mode();

        /** Absent: made once and kept in the data directory. */
        Optional<String> id();

        /** How long a PUBACK may wait for Kafka; then the client is disconnected. */
        @WithDefault("10s")
        Duration publishTimeout();

        /** How long a SUBACK may wait for resolver and router; at most half of the client's keep-alive is used. */
        @WithDefault("15s")
        Duration subscribeTimeout();

        /** After so long without a heartbeat an edge's lease expires, and a resolver removes its state. */
        @WithDefault("1h")
        Duration expiry();

        /** Deliveries of QoS 1 and 2 that may be queued for a session; absent: unlimited. */
        Optional<Integer> queueMessages();

        /** Bytes of deliveries of QoS 0 that may wait for a client. */
        @WithDefault("67108864")
        long queueBytes();

        /** Memory for the payloads that wait for all clients together, in bytes; their queues have as much again. */
        @WithDefault("268435456")
        long bufferBytes();

        /** What is dropped when a client's queue is full. */
        @WithDefault("discard-new")
        QueueStrategy queueStrategy();

        /** What happens to a connected client whose queue overflows. */
        @WithDefault("drop")
        SlowClients slowClients();

        /** Memory for retained messages, in bytes. The default depends on {@code mqtt.max-connections}. */
        Optional<Long> retainedBytes();

        /** For so long after its receipt the location of a client counts; absent: for ever. */
        Optional<Duration> locationMaxAge();

        /** Categories whose point entities give their location to publications about them that have none; * for all. */
        Optional<List<Category>> locateEntities();

        /** Refuse a PUBLISH whose entity the world model does not know, with 0x83. */
        @WithDefault("false")
        boolean strictEntities();
    }

    /** How an edge reaches Kafka. */
    enum Mode {
        /** As its client. */
        ORDINARY,
        /** Through its uplink, when it can. */
        FIELD
    }

    /** A field edge. */
    interface Field {
        /** URLs of ordinary edges, {@code mqtt://host:port} or {@code mqtts://host:port}; tried in turn. */
        Optional<List<String>> uplink();

        Optional<String> username();

        Optional<String> password();

        /** A file with the password. */
        Optional<Path> passwordFile();

        /** The certificates that are trusted at the uplink, PEM; absent: the authorities that Java trusts. */
        Optional<Path> cafile();

        /** A client certificate, PEM. */
        Optional<Path> cert();

        /** Its key, PKCS #8 in PEM. */
        Optional<Path> key();

        /** The size of the journal, in bytes. */
        @WithDefault("1073741824")
        long journalBytes();

        /** Files with descriptors whose members are fetched in advance. */
        Optional<List<Path>> neighborhoods();
    }

    /** The links between the field edges of a group. */
    interface Overlay {
        /** For UDP and TCP; absent: the edge is in no group. */
        Optional<Integer> port();

        /** {@code host:port} of edges that multicast does not reach. */
        Optional<List<String>> peers();

        @WithDefault("replicate")
        OverlayProtocol protocol();

        /** The edge's file from {@code hereabouts overlay certificates}. */
        Optional<Path> keystore();

        /** Without certificates, and on the loopback address only. */
        @WithDefault("false")
        boolean insecure();
    }

    /** What the edges of a group exchange. */
    enum OverlayProtocol {
        REPLICATE,
        MFT
    }

    /** What is dropped when a client's queue is full. */
    enum QueueStrategy {
        DISCARD_NEW,
        DISCARD_OLDEST
    }

    /** The policy for slow consumers. */
    enum SlowClients {
        DROP,
        DISCONNECT
    }

    /** Limits of a neighborhood. */
    interface Neighborhood {
        /** Bytes of JSON. */
        @WithDefault("32768")
        int maxBytes();

        @WithDefault("8")
        int maxStages();

        /** References of one stage. */
        @WithDefault("1000")
        int maxReferences();

        /** Categories of one stage. */
        @WithDefault("100")
        int maxCategories();

        /** Nesting of and, or, not. */
        @WithDefault("16")
        int maxDepth();

        /** Entities of one neighborhood; one that has more is refused with 0x97. */
        @WithDefault("1000000")
        int maxEntities();

        /** How long one resolution may take; one that takes longer is refused with 0x97. */
        @WithDefault("30s")
        Duration maxTime();

        /** How long the entities of a neighborhood without subscribers stay with the router. */
        @WithDefault("60s")
        Duration linger();
    }

    /** The process that finds out which entities are in a neighborhood. */
    interface Resolver {
        /** Neighborhoods that are resolved at the same time. */
        @WithDefault("2")
        int threads();
    }

    /** The Kafka Streams application. */
    interface Router {
        /** Stream threads of this instance. */
        @WithDefault("1")
        int threads();

        /** What happens to publications in flight when a router dies. */
        @WithDefault("at_least_once")
        Guarantee guarantee();

        @WithDefault("1s")
        Duration commitInterval();

        @WithDefault("10s")
        Duration sessionTimeout();

        /** Only with exactly once: how long a transaction may stay open, including that of a router that was killed. */
        @WithDefault("4s")
        Duration transactionTimeout();

        /** After so long without a heartbeat an edge gets no publications for a group that has other edges. */
        @WithDefault("30s")
        Duration edgeTimeout();
    }

    /** The application that keeps the latest state of entities, and publishes their events. */
    interface Tracker {
        /** The file with geofence collections and silence rules; absent: the tracker only keeps the latest state. */
        Optional<Path> file();

        /** How long the state of an entity is kept after its last publication. */
        @WithDefault("30d")
        Duration retention();

        /** How many entities all trackers together keep. Publications about further entities are ignored. */
        @WithDefault("1000000")
        int maxEntities();

        /** Stream threads of this instance. */
        @WithDefault("1")
        int threads();
    }

    /** Named as Kafka Streams names them. */
    enum Guarantee {
        AT_LEAST_ONCE,
        EXACTLY_ONCE_V2
    }

    /** The world model. */
    interface World {
        /** memory (fed from Kafka) or postgis. */
        @WithDefault("memory")
        Kind kind();

        Postgis postgis();
    }

    /** Where the process serves metrics and health. */
    interface Http {
        @WithDefault("127.0.0.1")
        String host();

        /** 0 for any free one. */
        @WithDefault("9400")
        int port();
    }

    /** The web console and the HTTP API. */
    interface Console {
        @WithDefault("127.0.0.1")
        String host();

        /** 0 for any free one. */
        @WithDefault("8080")
        int port();

        /** Where browsers reach it, if by a host name or through a proxy. */
        Optional<String> url();

        /** {@code mqtt://host:port} or {@code mqtts://host:port}; absent: the listener that {@link Mqtt} names. */
        Optional<String> edge();

        /** The certificates that are trusted at the edge, PEM; absent: the authorities that Java trusts. */
        Optional<Path> cafile();

        /** URL of raster tiles, with <code>{z}/{x}/{y}</code>; absent: the map has no background. */
        Optional<String> backgroundTiles();

        /** The credit that their provider asks for, as plain text. */
        Optional<String> backgroundAttribution();
    }

    /** Where the entities are. */
    enum Kind {
        MEMORY,
        POSTGIS
    }

    /** The database, for {@link Kind#POSTGIS}. */
    interface Postgis {
        /** JDBC URL without credentials. */
        @WithDefault("jdbc:postgresql://127.0.0.1:5432/hereabouts")
        String url();

        @WithDefault("hereabouts")
        String user();

        Optional<String> password();

        /** A file with the password. */
        Optional<Path> passwordFile();

        /** The most connections at one time, besides one that listens for changes. */
        @WithDefault("4")
        int connections();
    }
}
