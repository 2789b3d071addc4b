package io.hereabouts.testkit.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * A proxy in front of one Kafka broker, with which a test can delay, drop or answer each Produce request. Clients
 * cannot bypass the proxy, because it replaces the broker's port in all responses. Requests and responses are byte
 * arrays in Kafka's wire format, without the size prefix. Thread-safe.
 */
public final class KafkaProxy implements AutoCloseable {

    private static final String HOST = "localhost";

    /**
     * The test's handler for Produce requests. It runs on the connection's thread, which reads no other request
     * meanwhile.
     */
    public interface Interceptor {
        /** Handles one Produce request. The request gets no response unless this method forwards or answers it. */
        void produce(byte[] request, Connection connection) throws IOException;
    }

    private final int broker;
    private final Interceptor interceptor;
    private final ServerSocket server;
    private final List<ServerSocket> brokerPorts = new CopyOnWriteArrayList<>();
    private final AtomicInteger refusedBootstraps = new AtomicInteger();
    private volatile ServerSocket advertised;
    private final Map<ApiKeys, Consumer<ApiMessage>> rewrites = new ConcurrentHashMap<>();
    private volatile boolean isDown;
    private final List<Socket> clients = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "kafka-proxy");
        thread.setDaemon(true);
        return thread;
    });

    private KafkaProxy(int broker, Interceptor interceptor) throws IOException {
        this.broker = broker;
        this.interceptor = interceptor;
        this.server = new ServerSocket(0, 50, InetAddress.getByName(HOST));
        this.advertised = server;
    }

    /** Starts a proxy on a free port of localhost, in front of a Kafka cluster that has a single broker. */
    public static KafkaProxy before(TestKafka kafka, Interceptor interceptor) throws IOException {
        int broker = URI.create("kafka://" + kafka.bootstrapServers()).getPort();
        KafkaProxy proxy = new KafkaProxy(broker, interceptor);
        proxy.threads.execute(() -> proxy.accept(proxy.server));
        return proxy;
    }

    /** Returns the proxy's {@code host:port}, for the setting {@code bootstrap.servers} of clients. */
    public String bootstrapServers() {
        return HOST + ":" + server.getLocalPort();
    }

    public static boolean isProduce(byte[] request) {
        return ByteBuffer.wrap(request).getShort() == ApiKeys.PRODUCE.id;
    }

    /** Closes the current connections of all clients. The clients can connect again. */
    public void disconnect() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    /**
     * Gives the broker a new port, and closes all connections. Only the {@link #bootstrapServers} tell clients the new
     * port. Earlier ports close each connection; they stay bound, so that no other program gets them.
     */
    public void moveBroker() throws IOException {
        ServerSocket port = new ServerSocket(0, 50, InetAddress.getByName(HOST));
        brokerPorts.add(port);
        advertised = port;
        threads.execute(() -> accept(port));
        disconnect();
    }

    /** Changes all further responses of one kind, to imitate another implementation of Kafka's protocol. */
    public <T extends ApiMessage> void rewrite(Class<T> response, Consumer<T> change) {
        ApiKeys api = Stream.of(ApiKeys.values())
                .filter(key -> response.getSimpleName().equals(key.name + "ResponseData"))
                .findAny()
                .orElseThrow();
        rewrites.put(api, message -> change.accept(response.cast(message)));
    }

    /** Tells the clients that connect from now on that the broker does not know these requests. */
    public void hide(ApiKeys... apis) {
        rewrite(
                ApiVersionsResponseData.class,
                versions -> Stream.of(apis)
                        .forEach(api ->
                                versions.apiKeys().remove(versions.apiKeys().find(api.id))));
    }

    private byte[] rewritten(byte[] request, byte[] response) {
        if (rewrites.isEmpty()) {
            return response;
        }
        RequestHeader header = RequestHeader.parse(ByteBuffer.wrap(request));
        Consumer<ApiMessage> change = rewrites.get(header.apiKey());
        if (change == null) {
            return response;
        }
        ApiMessage message = AbstractResponse.parseResponse(ByteBuffer.wrap(response), header)
                .data();
        change.accept(message);
        ResponseHeader answer = header.toResponseHeader();
        return Utils.toArray(
                RequestUtils.serialize(answer.data(), answer.headerVersion(), message, header.apiVersion()));
    }

    /** Begins or ends an outage, during which all ports close each connection. */
    public void down(boolean now) throws IOException {
        isDown = now;
        if (now) {
            disconnect();
        }
    }

    /** Returns the number of connections to the {@link #bootstrapServers} during outages. */
    public int refusedBootstraps() {
        return refusedBootstraps.get();
    }

    private void accept(ServerSocket port) {
        while (!port.isClosed()) {
            try {
                Socket client = port.accept();
                clients.add(client);
                if (isDown || !(port.equals(server) || port.equals(advertised))) {
                    client.close();
                    refusedBootstraps.addAndGet(port.equals(server) ? 1 : 0);
                    continue;
                }
                threads.execute(new Connection(client, new Socket(HOST, broker))::serve);
            } catch (IOException e) {
                // The proxy was closed, which ends the loop, or the broker refused the connection.
            }
        }
    }

    /** A client's connection to the proxy, together with the matching connection to the broker. Not thread-safe. */
    public final class Connection {
        private final Socket client;
        private final Socket upstream;

        private Connection(Socket client, Socket upstream) {
            this.client = client;
            this.upstream = upstream;
        }

        private void serve() {
            try (client;
                    upstream) {
                while (true) {
                    byte[] request = read(client);
                    if (isProduce(request)) {
                        interceptor.produce(request, this);
                    } else {
                        forward(request);
                    }
                }
            } catch (IOException e) {
                // The broker or the client has closed its connection, so both sockets are closed.
            }
        }

        /**
         * Reads the client's next request, which is then not forwarded automatically. Returns empty if none arrives in
         * time.
         */
        public Optional<byte[]> next(Duration timeout) throws IOException {
            client.setSoTimeout(Math.toIntExact(timeout.toMillis()));
            try {
                return Optional.of(read(client));
            } catch (SocketTimeoutException e) {
                return Optional.empty();
            } finally {
                client.setSoTimeout(0);
            }
        }

        /** Sends the request to the broker, and its response to the client. */
        public void forward(byte[] request) throws IOException {
            respond(askBroker(request));
        }

        /** Sends the request to the broker, and returns the response without passing it to the client. */
        public byte[] askBroker(byte[] request) throws IOException {
            write(upstream, request);
            return withProxyPort(rewritten(request, read(upstream)));
        }

        public void respond(byte[] response) throws IOException {
            write(client, response);
        }
    }

    private static byte[] read(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        return frame;
    }

    private static void write(Socket socket, byte[] frame) throws IOException {
        ByteBuffer sized = ByteBuffer.allocate(Integer.BYTES + frame.length);
        socket.getOutputStream().write(sized.putInt(frame.length).put(frame).array());
    }

    /**
     * Replaces the broker's port with the proxy's port in a response. The port is recognized as the four bytes that
     * follow the host name.
     */
    private byte[] withProxyPort(byte[] response) {
        byte[] host = HOST.getBytes(StandardCharsets.UTF_8);
        ByteBuffer bytes = ByteBuffer.wrap(response);
        for (int i = 0; i + host.length + Integer.BYTES <= response.length; i++) {
            if (ByteBuffer.wrap(response, i, host.length).equals(ByteBuffer.wrap(host))
                    && bytes.getInt(i + host.length) == broker) {
                bytes.putInt(i + host.length, advertised.getLocalPort());
            }
        }
        return response;
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (ServerSocket port : brokerPorts) {
            port.close();
        }
        disconnect();
        threads.shutdownNow();
    }
}
