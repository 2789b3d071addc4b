package io.hereabouts.runtime.settings;

import io.smallrye.config.ConfigMapping;
import io.smallrye.config.WithConverter;
import io.smallrye.config.WithDefault;
import io.smallrye.config.WithName;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * All settings of Hereabouts with their defaults, as documented in {@code docs/reference/configuration.md}.
 * {@link Settings} loads them. Each nested interface is a prefix of the key: {@code mqtt().maxPacket()} is the setting
 * {@code mqtt.max-packet}. Durations are written as {@code 500ms}, {@code 10s}, {@code 5m}, {@code 1h} or {@code 7d}.
 */
@ConfigMapping(prefix = "hereabouts")
public interface StackSettings {

    /**
     * The directory in which the embedded Kafka broker stores its log, an edge its id, and a tracker its state store.
     */
    @WithDefault("data")
    Path data();

    Kafka kafka();

    Topics topics();

    Mqtt mqtt();

    Security security();

    Rules rules();

    Edge edge();

    Field field();

    Overlay overlay();

    Neighborhood neighborhood();

    Resolver resolver();

    Router router();

    Tracker tracker();

    Webhooks webhooks();

    History history();

    Positions positions();

    World world();

    Http http();

    Console console();

    interface Kafka {
        /** The Kafka brokers as {@code host:port,…}. If absent, the embedded broker on this machine is used. */
        Optional<String> bootstrapServers();

        /** The port of the embedded Kafka broker on 127.0.0.1, or 0 for any free port. */
        @WithDefault("9092")
        int port();

        /** The maximum time that a process waits at startup for Kafka, the Kafka topics and the database. */
        @WithDefault("2m")
        Duration startTimeout();

        /**
         * A properties file with additional Kafka client settings, meant for secrets. Its keys are written without the
         * prefix {@code kafka.settings.}.
         */
        Optional<Path> settingsFile();

        /** Additional settings that are passed to every Kafka client, such as {@code security.protocol}. */
        Map<String, @WithConverter(VerbatimConverter.class) String> settings();
    }

    interface Topics {
        /** The prefix of the names of all Kafka topics. */
        @WithDefault("hereabouts.")
        String prefix();

        /**
         * The number of partitions with which the Kafka topics {@code publications}, {@code filters} and
         * {@code entities} are created. The default is 12.
         */
        Optional<Integer> partitions();

        /**
         * The replication factor of new Kafka topics. The default is the factor of the existing Kafka topics, or else
         * the number of brokers, up to 3.
         */
        Optional<Short> replication();

        /**
         * Whether Kafka syncs each write to disk before it acknowledges it, in the Kafka topics that have one replica.
         * If false, a power cut loses acknowledged data.
         */
        @WithDefault("true")
        boolean sync();

        /**
         * The time for which Kafka keeps publications. Deliveries that an offline session needs are kept seven times as
         * long. The default is the retention of the existing Kafka topics, or else one day.
         */
        Optional<Duration> retention();
    }

    /** The settings for the listeners on which an edge accepts MQTT connections. */
    interface Mqtt {
        /** The listeners that the edge opens. */
        @WithDefault("tcp")
        List<MqttListener> listeners();

        @WithDefault("127.0.0.1")
        String host();

        /** The port of the {@link MqttListener#TCP} listener. For every listener, port 0 selects any free port. */
        @WithDefault("1883")
        int port();

        Websocket websocket();

        Tls tls();

        /** The maximum size in bytes of a packet that a client may send. */
        @WithDefault("1800000")
        int maxPacket();

        /** The longest time for which the session of an offline client is kept, in any version of MQTT. */
        @WithDefault("30d")
        Duration maxSessionExpiry();

        /** The maximum number of connected clients, or 0 for as many as the file descriptors allow. */
        @WithDefault("0")
        int maxConnections();

        /**
         * If true, each connection must begin with a header of the PROXY protocol (version 1 or 2), with which a load
         * balancer passes on the client's address.
         */
        @WithDefault("false")
        boolean proxyProtocol();

        /** A prefix for the names of all user properties that Hereabouts defines, such as {@code entity}. */
        Optional<String> propertyPrefix();
    }

    /** The transports over which an edge can accept MQTT connections. */
    enum MqttListener {
        TCP,
        TLS,
        WEBSOCKET,
        SECURE_WEBSOCKET
    }

    interface Websocket {
        @WithDefault("8000")
        int port();

        /** The port of the {@link MqttListener#SECURE_WEBSOCKET} listener. */
        @WithDefault("8443")
        int securePort();

        /** The default accepts every path, because some clients ask for {@code /}, and others for {@code /mqtt}. */
        @WithDefault("/")
        String path();
    }

    /** The TLS settings of the listeners {@link MqttListener#TLS} and {@link MqttListener#SECURE_WEBSOCKET}. */
    interface Tls {
        @WithDefault("8883")
        int port();

        /** A PEM file with the certificate of the edge and those of its issuers. */
        Optional<Path> cert();

        /** A PEM file with the private key of the edge. If absent, the key is in the file of the certificate. */
        Optional<Path> key();

        /** A PEM file with the certificate authorities that are trusted to sign client certificates. */
        Optional<Path> cafile();

        /** A PKCS #12 or JKS file with the private key and the certificate of the edge, in place of PEM files. */
        Optional<Path> keystore();

        Optional<Path> keystorePasswordFile();

        /** A file with the password of the private key. For a keystore, the default is its password. */
        Optional<Path> keyPasswordFile();

        /** A PKCS #12 or JKS file in place of {@link #cafile}. */
        Optional<Path> truststore();

        Optional<Path> truststorePasswordFile();

        @WithDefault("none")
        ClientCertificate clientCertificate();

        /** If true, the common name in a client's certificate is used as the client's user name. */
        @WithDefault("false")
        boolean userFromCertificate();

        /** The cipher suites that clients may use besides the secure defaults, by their IANA or OpenSSL names. */
        Optional<List<String>> extraCipherSuites();
    }

    /** The policies for requesting a certificate from a client during the TLS handshake. */
    enum ClientCertificate {
        NONE,
        OPTIONAL,
        REQUIRED
    }

    /** The settings for authentication and authorization. */
    interface Security {
        /** The security file, which contains the users and their ACLs. If absent, every client may do everything. */
        Optional<Path> file();

        /** Whether an edge or a console may listen beyond loopback without a security file. */
        @WithDefault("false")
        boolean allowUnauthenticated();

        /** The interval at which the security file and {@code rules.file} are checked for changes. */
        @WithDefault("5s")
        Duration reload();
    }

    interface Rules {
        /**
         * The file that owns the rules of {@code hereabouts up} or of a field edge. If absent, {@code up} uses the
         * rules that are stored in Kafka, and a field edge has none.
         */
        Optional<Path> file();
    }

    /** The settings of an edge, which is the process that MQTT clients connect to. */
    interface Edge {
        @WithDefault("ordinary")
        Mode mode();

        /** The id of the edge. If absent, an id is generated at the first start and stored in the data directory. */
        Optional<String> id();

        /**
         * The maximum time that a PUBACK or PUBREC waits for Kafka's acknowledgement. After that time, the client is
         * disconnected. It is also the time in which the last messages of a closed connection must be written.
         */
        @WithDefault("10s")
        Duration publishTimeout();

        /** The maximum time that a SUBACK waits for the resolver and the routers. */
        @WithDefault("15s")
        Duration subscribeTimeout();

        /**
         * The time without a heartbeat after which the lease of an edge expires, and a resolver removes the edge's
         * state.
         */
        @WithDefault("1h")
        Duration expiry();

        /**
         * The maximum number of QoS 1 and QoS 2 messages in the queue of a session. If absent, the number is unlimited.
         */
        Optional<Integer> queueMessages();

        /** The maximum total size in bytes of the QoS 0 messages that are queued for one client. */
        @WithDefault("67108864")
        long queueBytes();

        /**
         * The memory in bytes for the queued payloads of all clients together. The entries of the queues may use the
         * same amount again. The default depends on the size of the heap.
         */
        Optional<Long> bufferBytes();

        /**
         * The memory in bytes for the sessions of all edges, with their subscriptions and wills. The default depends on
         * the size of the heap.
         */
        Optional<Long> sessionBytes();

        /** The choice of message to drop when a client's queue is full. */
        @WithDefault("discard-new")
        QueueStrategy queueStrategy();

        /** The treatment of a connected client whose queue overflows. */
        @WithDefault("drop")
        SlowClients slowClients();

        /** The memory in bytes for retained messages. The default depends on the size of the heap. */
        Optional<Long> retainedBytes();

        /**
         * The time for which the location that a client has reported stays valid, counted from its arrival at the edge.
         * If absent, locations never expire.
         */
        Optional<Duration> locationMaxAge();

        /** If true, a PUBLISH whose entity is not in the world model is rejected with reason code 0x83. */
        @WithDefault("false")
        boolean strictEntities();
    }

    /** The ways in which an edge can be connected to Kafka. */
    enum Mode {
        /** The edge is a Kafka client, and needs Kafka to work. */
        ORDINARY,
        /**
         * The edge works from a journal on its own disk. It reaches Kafka through an ordinary edge (its uplink)
         * whenever that edge is reachable.
         */
        FIELD
    }

    /**
     * The settings of a field edge, which works without Kafka and forwards its publications to an ordinary edge, called
     * its uplink.
     */
    interface Field {
        /**
         * The URLs of the ordinary edges that can serve as the uplink, as {@code mqtt://host:port} or
         * {@code mqtts://host:port}. They are tried in turn.
         */
        Optional<List<String>> uplink();

        Optional<String> username();

        Optional<String> password();

        /** A file that contains the password for the uplink, as an alternative to {@link #password}. */
        Optional<Path> passwordFile();

        /**
         * A PEM file with the certificates to trust when connecting to the uplink. If absent, Java's default
         * certificate authorities are trusted.
         */
        Optional<Path> cafile();

        /** A PEM file with the client certificate that the field edge presents to the uplink. */
        Optional<Path> cert();

        /** A PEM file with the private key of the client certificate. */
        Optional<Path> key();

        /** The size in bytes of the journal, in which the field edge stores publications on its own disk. */
        @WithDefault("1073741824")
        long journalBytes();

        /**
         * Files with descriptors of neighborhoods. The field edge fetches the members of these neighborhoods in
         * advance, before a client subscribes to them.
         */
        Optional<List<Path>> neighborhoods();
    }

    /** The settings of the overlay, which is the network of direct links between the field edges of a group. */
    interface Overlay {
        /**
         * The UDP and TCP port on which the field edge joins its group. If absent, the field edge belongs to no group.
         */
        Optional<Integer> port();

        /** The {@code host:port} of other field edges that cannot be discovered by multicast. */
        Optional<List<String>> peers();

        @WithDefault("replicate")
        OverlayProtocol protocol();

        /** The keystore that {@code hereabouts overlay certificates} has created for this field edge. */
        Optional<Path> keystore();

        /** If true, the overlay uses no certificates, and listens only on the loopback address. */
        @WithDefault("false")
        boolean insecure();
    }

    /**
     * The protocols by which the field edges of a group exchange publications: by replicating their journals, or by
     * routing along a spanning tree with MFT-PubSub.
     */
    enum OverlayProtocol {
        REPLICATE,
        MFT
    }

    /** The policies for a client's full queue: drop the new message, or drop the oldest queued message. */
    enum QueueStrategy {
        DISCARD_NEW,
        DISCARD_OLDEST
    }

    /** The policies for a connected client whose queue overflows: only drop messages, or also disconnect the client. */
    enum SlowClients {
        DROP,
        DISCONNECT
    }

    /** The limits for neighborhoods and their descriptors. */
    interface Neighborhood {
        /** The maximum size of a descriptor, in bytes of JSON. */
        @WithDefault("32768")
        int maxBytes();

        @WithDefault("8")
        int maxStages();

        /** The maximum number of references in one stage of a descriptor. */
        @WithDefault("1000")
        int maxReferences();

        /** The maximum number of categories in one stage of a descriptor. */
        @WithDefault("100")
        int maxCategories();

        /** The maximum nesting depth of {@code and}, {@code or} and {@code not} in a descriptor. */
        @WithDefault("16")
        int maxDepth();

        /**
         * The maximum number of entities in a neighborhood. A subscription to a larger neighborhood is refused with
         * reason code 0x97.
         */
        @WithDefault("1000000")
        int maxEntities();

        /**
         * The maximum time for resolving a neighborhood. If resolving takes longer, the subscription is refused with
         * reason code 0x97.
         */
        @WithDefault("30s")
        Duration maxTime();

        /**
         * The time for which routers keep the entities of a neighborhood after its last subscriber has gone, so that a
         * new subscriber does not have to wait until the neighborhood is resolved again.
         */
        @WithDefault("60s")
        Duration linger();
    }

    /** The settings of the resolver, which is the service that computes the entities of each neighborhood. */
    interface Resolver {
        /**
         * The number of neighborhoods that a resolver resolves concurrently for one user. One additional thread stays
         * free for other users.
         */
        @WithDefault("2")
        int threads();
    }

    /**
     * The settings of the router, which is the Kafka Streams application that matches publications with subscriptions.
     */
    interface Router {
        /** The number of stream threads in each router process. */
        @WithDefault("1")
        int threads();

        @WithDefault("1s")
        Duration commitInterval();

        /** The session timeout of the routers alone. If absent, they have that of all consumer groups. */
        Optional<Duration> sessionTimeout();

        /**
         * The time without a heartbeat after which an edge no longer gets the publications of a shared subscription
         * group, provided that the group has members on other edges.
         */
        @WithDefault("30s")
        Duration edgeTimeout();
    }

    /** The settings of the tracker, which keeps the latest state of each entity and publishes its events. */
    interface Tracker {
        /** The time for which the state of an entity is kept after its last publication. */
        @WithDefault("30d")
        Duration retention();

        /**
         * The maximum number of entities that all trackers together keep. One user may have nine tenths of them. The
         * trackers ignore publications about further entities.
         */
        @WithDefault("1000000")
        int maxEntities();

        /**
         * The memory in bytes that one tracker divides among its entities, its caches and the moving geofences. The
         * default depends on the size of the heap.
         */
        Optional<Long> memoryBytes();

        /** The number of stream threads in each tracker process. */
        @WithDefault("1")
        int threads();
    }

    /** The settings for the last positions of moving entities, which resolvers, trackers and consoles use. */
    interface Positions {
        /** The time for which an entity is where its last fix says, counted from the fix's own time. */
        @WithDefault("5m")
        Duration maxAge();
    }

    /** The settings of the recorder. The rules say which messages it records besides the positions. */
    interface History {
        /** The time for which positions that no history rule selects are kept, in whole days; 0 records none. */
        @WithDefault("30d")
        Duration keepPositions();

        /** The time for which events and visits are kept after their arrival, in whole days. */
        @WithDefault("90d")
        Duration keepEvents();

        /** The size at which the oldest history is deleted. The default depends on the database. */
        Optional<Long> maxBytes();
    }

    /** The settings of the trackers for the webhooks in the rules. */
    interface Webhooks {
        /** The only directory from which webhooks read secrets, and to which a console writes them; absent for none. */
        Optional<Path> secretsDirectory();
    }

    /** The settings for storing the world model, which is the set of all entities. */
    interface World {
        /** The store for the world model: {@code memory}, which is filled from Kafka, or {@code postgis}. */
        @WithDefault("memory")
        Kind kind();

        /** Whether the world model of these settings replaces the one that the system has used so far. */
        @WithName("switch")
        @WithDefault("false")
        boolean switching();

        /** Whether a system with its own Kafka may move to PostGIS although the data directory has no history. */
        @WithDefault("false")
        boolean moveWithoutHistory();

        Postgis postgis();
    }

    /** The address on which the process serves metrics and health checks over HTTP. */
    interface Http {
        @WithDefault("127.0.0.1")
        String host();

        /** The port to listen on, or 0 for any free port. */
        @WithDefault("9400")
        int port();
    }

    interface Console {
        @WithDefault("127.0.0.1")
        String host();

        /** The port of the console, or 0 for any free port. */
        @WithDefault("8080")
        int port();

        /** The URL at which browsers reach the console. It is needed if they use a host name or a proxy. */
        Optional<String> url();

        /** Whether a proxy in front of the console reports each client's address in {@code X-Forwarded-For}. */
        @WithDefault("false")
        boolean forwardedFor();

        /** The memory in bytes for the latest state of all entities. The default depends on the size of the heap. */
        Optional<Long> stateBytes();

        /** Further host names by which callers reach the console, such as the name of its container. */
        Optional<List<String>> allowedHosts();

        /** The origins of web pages that may read the HTTP API and frame the map, such as {@code http://localhost}. */
        Optional<List<String>> allowedOrigins();

        /**
         * The edge to which the console connects as an MQTT client, as {@code mqtt://host:port} or
         * {@code mqtts://host:port}. If absent, the listener in the {@link Mqtt} settings is used.
         */
        Optional<String> edge();

        /**
         * A PEM file with the certificates to trust when connecting to the edge. If absent, Java's default certificate
         * authorities are trusted.
         */
        Optional<Path> cafile();

        /**
         * The URL template of the raster tiles for the background of the map, containing <code>{z}/{x}/{y}</code>. If
         * absent, the map has no background.
         */
        Optional<String> backgroundTiles();

        /** The attribution that the provider of the background tiles requires, as plain text. */
        Optional<String> backgroundAttribution();
    }

    enum Kind {
        MEMORY,
        POSTGIS
    }

    /** The connection to the database, which is used if {@code world.kind} is {@link Kind#POSTGIS}. */
    interface Postgis {
        /** The JDBC URL of the database, without credentials. */
        @WithDefault("jdbc:postgresql://127.0.0.1:5432/hereabouts")
        String url();

        @WithDefault("hereabouts")
        String user();

        Optional<String> password();

        /** A file that contains the database password, as an alternative to {@link #password}. */
        Optional<Path> passwordFile();

        /**
         * The maximum number of concurrent database connections, not counting the connection that listens for changes.
         */
        @WithDefault("4")
        int connections();
    }
}
