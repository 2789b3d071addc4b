package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The load generator for a fleet of devices, which are numbered from 0. Each device has a password, a persistent
 * session and a subscription. A <em>backend</em> sends <em>commands</em> to the devices, and receives their
 * <em>reports</em>, all at QoS 1.
 *
 * <p>A device that is refused or disconnected while it subscribes or wakes tries again, and the retry is counted. All
 * connections share one event loop. Each method blocks until its work is done, and only one thread may call them.
 */
final class DeviceLoad implements AutoCloseable {
    static final int COMMANDS_PER_WAKE = 3;

    private static final int BACKEND_CONNECTIONS = 8;
    private static final int SOURCE_ADDRESSES = 250;
    private static final int SESSION_EXPIRY_SECONDS = 86_400;
    private static final int BACKOFF_MILLIS = 250;
    private static final int COMMANDS_IN_FLIGHT = 8_000;
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final FleetStack stack;
    private final int window;
    private final Progress progress;
    private final DeviceMessages commands;
    private final DeviceMessages reports;
    private final Map<Integer, LoadClient> backend = new ConcurrentHashMap<>();
    private final Map<Integer, LoadClient> connected = new ConcurrentHashMap<>();
    private final Map<String, Integer> retries = new ConcurrentHashMap<>();
    private final AtomicInteger sessionsLost = new AtomicInteger();

    /** The devices that have connected in order to receive their commands. */
    private final BitSet woken = new BitSet();

    private volatile @Nullable Throwable failure;

    /**
     * Creates devices that have no sessions yet.
     *
     * @param window the number of devices that connect at the same time
     */
    DeviceLoad(FleetStack stack, int size, int window, Progress progress) {
        this.stack = stack;
        this.window = window;
        this.progress = progress;
        this.commands = new DeviceMessages(size);
        this.reports = new DeviceMessages(size);
    }

    /** Returns the numbers from {@code from} to {@code to}, exclusive, in random order. */
    static List<Integer> shuffled(int from, int to, Random random) {
        List<Integer> devices =
                new ArrayList<>(IntStream.range(from, to).boxed().toList());
        Collections.shuffle(devices, random);
        return devices;
    }

    /** Lets each device create its session, subscribe and disconnect. Returns the devices per second. */
    double createSessions(List<Integer> devices) throws MeasurementException, InterruptedException {
        return run(
                "new sessions",
                devices,
                window,
                device -> retrying(() -> subscribe(device)).thenCompose(LoadClient::disconnect));
    }

    /** Lets the first devices create their sessions, subscribe and stay connected. */
    void stayConnected(int count) throws MeasurementException, InterruptedException {
        woken.set(0, count);
        run(
                "connections",
                IntStream.range(0, count).boxed().toList(),
                window,
                device -> retrying(() -> subscribe(device)).thenAccept(open -> connected.put(device, open)));
    }

    /** Connects the backend, in place of any earlier connections. Its last connection receives the reports. */
    void connectBackend() throws MeasurementException, InterruptedException {
        run(
                "backend connections",
                IntStream.rangeClosed(0, BACKEND_CONNECTIONS).boxed().toList(),
                window,
                number -> retrying(() -> connectBackend(number)).thenAccept(open -> backend.put(number, open)));
    }

    private CompletableFuture<LoadClient> connectBackend(int number) {
        CompletableFuture<LoadClient> connection = open(
                number,
                connect("backend-" + number, DeviceLogins.OPERATOR, 0),
                payload -> reports.received(payload, any -> true));
        return number < BACKEND_CONNECTIONS ? connection : connection.thenCompose(open -> open.subscribe("reports/#"));
    }

    /** Lets each device connect without a persistent session, and disconnect. Returns the logins per second. */
    double logIn(List<Integer> devices, boolean withPassword) throws MeasurementException, InterruptedException {
        return run("logins", devices, window, device -> {
            MqttConnectMessage connect = withPassword
                    ? connect("login-" + device, DeviceLogins.user(device), 0)
                    : connect("guest-" + device, null, 0);
            return retrying(() -> open(device, connect, payload -> {})).thenCompose(LoadClient::disconnect);
        });
    }

    /** Publishes three commands for each device, in three passes, so that they are not adjacent in Kafka. */
    void queueCommands(List<Integer> devices) throws MeasurementException, InterruptedException {
        for (int pass = 1; pass <= COMMANDS_PER_WAKE; pass++) {
            run("commands, pass " + pass, devices, COMMANDS_IN_FLIGHT, device -> command(device, System.nanoTime()));
        }
    }

    /** Lets each device connect, publish a report, receive its commands and disconnect. Returns wakes per second. */
    double wake(List<Integer> devices) throws MeasurementException, InterruptedException {
        devices.forEach(woken::set);
        double rate = run("wakes", devices, window, device -> {
            byte[] report = reports.next(device, System.nanoTime());
            return retrying(() -> resume(device).thenCompose(open -> exchange(device, open, report)));
        });
        awaitArrival("reports", reports, devices);
        return rate;
    }

    private CompletableFuture<LoadClient> exchange(int device, LoadClient connection, byte[] report) {
        if (!connection.isSessionPresent()) {
            sessionsLost.incrementAndGet();
        }
        return connection
                .publish("reports/" + DeviceLogins.user(device), report)
                .thenCompose(
                        open -> open.receiveUntil(() -> !open.isSessionPresent() || commands.hasLastArrived(device)))
                .thenCompose(LoadClient::disconnect);
    }

    /**
     * Sends messages at a fixed rate, alternately a command to a random connected device and a report from one. Returns
     * their latencies in microseconds, counted from the time at which each message was due.
     */
    Histogram atRate(int perSecond, int seconds, Random random) throws MeasurementException, InterruptedException {
        commands.takeLatencies();
        reports.takeLatencies();
        long begin = System.nanoTime();
        for (int n = 0; n < perSecond * seconds; n++) {
            long due = begin + TimeUnit.SECONDS.toNanos(n) / perSecond;
            while (due - System.nanoTime() > 0) {
                // Waking this thread for each message would cost more CPU time than sending it.
                TimeUnit.MILLISECONDS.sleep(1);
            }
            int device = random.nextInt(connected.size());
            boolean isCommand = n % 2 == 0;
            start(() -> isCommand ? command(device, due) : report(device, due));
        }
        loop.submit(() -> {}).sync();
        awaitArrival("commands", commands, connected.keySet());
        awaitArrival("reports", reports, connected.keySet());
        Histogram micros = commands.takeLatencies();
        micros.add(reports.takeLatencies());
        return micros;
    }

    /** Adds the delivery accounting and the retries of the whole run. */
    void account(String name, Figures figures) {
        figures.result().invariant(name + ": wakes without Session Present", 0, sessionsLost.get());
        commands.report(name + ": commands", woken.stream(), figures.result());
        reports.report(name + ": reports", woken.stream(), figures.result());
        retries.forEach((reason, count) -> figures.add(name + ": retries after " + reason, "", count));
    }

    private CompletableFuture<?> command(int device, long dueNanos) {
        return Objects.requireNonNull(backend.get(device % BACKEND_CONNECTIONS))
                .publish("commands/" + DeviceLogins.user(device), commands.next(device, dueNanos));
    }

    private CompletableFuture<?> report(int device, long dueNanos) {
        return Objects.requireNonNull(connected.get(device))
                .publish("reports/" + DeviceLogins.user(device), reports.next(device, dueNanos));
    }

    private CompletableFuture<LoadClient> subscribe(int device) {
        return resume(device).thenCompose(open -> open.subscribe("commands/" + DeviceLogins.user(device)));
    }

    private CompletableFuture<LoadClient> resume(int device) {
        String user = DeviceLogins.user(device);
        return open(
                device,
                connect(user, user, SESSION_EXPIRY_SECONDS),
                payload -> commands.received(payload, addressee -> addressee == device));
    }

    private static MqttConnectMessage connect(String clientId, @Nullable String user, int expirySeconds) {
        MeasuredBroker.Login login = user == null ? null : new MeasuredBroker.Login(user, DeviceLogins.password(user));
        return LoadClient.connectPacket(clientId, login, expirySeconds);
    }

    private CompletableFuture<LoadClient> open(int device, MqttConnectMessage connect, Consumer<ByteBuf> payloads) {
        SslContext tls = stack.clientTls();
        // HAProxy cannot read an encrypted client id, so it chooses the edge by the source address.
        InetSocketAddress source =
                tls == null ? null : new InetSocketAddress("127.0.1." + (1 + device % SOURCE_ADDRESSES), 0);
        return new LoadClient(loop, tls, message -> payloads.accept(message.payload()))
                .connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), stack.port(device)), source, connect);
    }

    private CompletableFuture<LoadClient> retrying(Supplier<CompletableFuture<LoadClient>> attempt) {
        return attempt.get()
                .exceptionallyComposeAsync(
                        error -> {
                            retries.merge(
                                    String.valueOf(Objects.requireNonNullElse(error.getCause(), error)
                                            .getMessage()),
                                    1,
                                    Integer::sum);
                            return retrying(attempt);
                        },
                        retry -> {
                            var _ = loop.schedule(retry, BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
                        });
    }

    /** Runs a task for each device, at most {@code concurrency} at a time. Returns the tasks per second. */
    private double run(String name, List<Integer> devices, int concurrency, IntFunction<CompletableFuture<?>> task)
            throws MeasurementException, InterruptedException {
        Set<Integer> running = ConcurrentHashMap.newKeySet();
        Semaphore finished = new Semaphore(0);
        long begin = System.nanoTime();
        long reported = begin;
        for (int started = 0, done = 0; done < devices.size(); ) {
            while (started < Math.min(devices.size(), done + concurrency)) {
                int device = devices.get(started++);
                running.add(device);
                start(() -> task.apply(device).thenRun(() -> {
                    running.remove(device);
                    finished.release();
                }));
            }
            await(name, running, () -> finished.availablePermits() > 0);
            done += finished.drainPermits();
            if (System.nanoTime() - reported > PROGRESS_INTERVAL.toNanos()) {
                reported = System.nanoTime();
                progress.line("    %s: %,d of %,d after %.0f s, retries %s"
                        .formatted(name, done, devices.size(), (reported - begin) / 1e9, retries));
            }
        }
        return devices.size() * 1e9 / (System.nanoTime() - begin);
    }

    /** Starts a task on the event loop. If the task fails, the next {@link #await} throws. */
    private void start(Supplier<CompletableFuture<?>> task) {
        var _ = CompletableFuture.completedFuture(task)
                .thenComposeAsync(same -> task.get(), loop)
                .whenComplete((result, error) -> {
                    if (error != null) {
                        failure = error;
                    }
                });
    }

    private void awaitArrival(String name, DeviceMessages messages, Collection<Integer> devices)
            throws MeasurementException, InterruptedException {
        for (int device : devices) {
            await(name, List.of(device), () -> messages.hasLastArrived(device));
        }
    }

    private void await(String name, Collection<Integer> devices, BooleanSupplier condition)
            throws MeasurementException, InterruptedException {
        long begin = System.nanoTime();
        while (!condition.getAsBoolean()) {
            stack.requireAlive();
            Throwable cause = failure;
            if (cause != null) {
                throw new MeasurementException(name + " failed", cause);
            }
            if (System.nanoTime() - begin > STALL_TIMEOUT.toNanos()) {
                throw new MeasurementException("%s: no progress for %d s with %d devices, such as %s; retries %s"
                        .formatted(
                                name,
                                STALL_TIMEOUT.toSeconds(),
                                devices.size(),
                                devices.stream()
                                        .limit(3)
                                        .map(DeviceLogins::user)
                                        .toList(),
                                retries));
            }
            TimeUnit.MILLISECONDS.sleep(1);
        }
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
