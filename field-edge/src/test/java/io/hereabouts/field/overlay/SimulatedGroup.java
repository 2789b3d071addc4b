package io.hereabouts.field.overlay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.field.overlay.replicate.MemoryJournal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Simulates a group of field edges that run one overlay protocol over links that appear and fail. One seed determines
 * the order of all events.
 */
public final class SimulatedGroup {
    private static final long TICK_MILLIS = 100;

    /** A simulated field edge. It records the deliveries, remote subscriptions and losses that its protocol reports. */
    public final class Node implements Protocol.Network, Protocol.Host {
        public final String id;
        public final MemoryJournal journal;
        public final List<Map.Entry<String, Entry>> delivered = new ArrayList<>();
        public final Map<String, Set<Filter>> elsewhere = new HashMap<>();
        public Protocol protocol;
        public long lost;

        private Node(String id, MemoryJournal journal) {
            this.id = id;
            this.journal = journal;
            this.protocol = start.apply(this);
            protocol.tick(now);
        }

        public Entry publish(String topic) {
            return publish(topic, "\0".repeat(30));
        }

        public Entry publish(String topic, String content) {
            Entry entry = journal.publish(topic, content.getBytes(UTF_8));
            protocol.appended(entry);
            return entry;
        }

        @Override
        public void broadcast(OverlayMessage message) {
            for (Node other : nodes.values()) {
                if (reaches(id, other.id) && random.nextDouble() >= loss) {
                    queue(id, other.id, true).add(copy(message));
                }
            }
        }

        @Override
        public void send(String peer, OverlayMessage message) {
            sent.add(id + ">" + peer + " " + message.getClass().getSimpleName());
            queue(id, peer, false).add(copy(message));
        }

        @Override
        public void deliver(String subscriber, Entry publication, boolean replayed) {
            delivered.add(Map.entry(subscriber, publication));
        }

        /** A detail such as {@code =red} accepts only that content, and any other detail accepts everything. */
        @Override
        public Predicate<Filter> mayAccept(Entry publication) {
            return filter -> !filter.detail().startsWith("=")
                    || filter.detail().equals("=" + new String(publication.body(), UTF_8));
        }

        @Override
        public void subscribedElsewhere(String subscriber, Set<Filter> filters) {
            elsewhere.put(subscriber, filters);
        }

        @Override
        public void lost(long entries) {
            lost += entries;
        }
    }

    private record Way(String from, String to, boolean broadcast) {}

    public final RandomGenerator random;
    public final Map<String, Node> nodes = new LinkedHashMap<>();

    /** A log of all messages other than broadcasts, each as {@code sender>receiver Type}. */
    public final List<String> sent = new ArrayList<>();

    /** The fraction of broadcasts that are lost, from 0 to 1. */
    public double loss;

    /** The assertions that run after each event. */
    public Runnable invariants = () -> {};

    private final Function<Node, Protocol> start;
    private final Set<List<String>> reach = new HashSet<>();
    private final Map<Way, Deque<OverlayMessage>> queues = new LinkedHashMap<>();
    private long now;

    public SimulatedGroup(long seed, Function<Node, Protocol> start) {
        this.random = new Random(seed);
        this.start = start;
    }

    public Node add(String id) {
        return add(id, new MemoryJournal(2 * nodes.size()));
    }

    public Node add(String id, MemoryJournal journal) {
        Node node = new Node(id, journal);
        nodes.put(id, node);
        return node;
    }

    public Node node(String id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    /** Returns the simulated time in milliseconds. */
    public long now() {
        return now;
    }

    public Node any() {
        return List.copyOf(nodes.values()).get(random.nextInt(nodes.size()));
    }

    /** Links each edge of the chain with the next one, in both directions. */
    public void link(String... chain) {
        for (int i = 1; i < chain.length; i++) {
            oneWay(chain[i - 1], chain[i]);
            oneWay(chain[i], chain[i - 1]);
        }
    }

    public void oneWay(String from, String to) {
        if (!from.equals(to)) {
            reach.add(List.of(from, to));
        }
    }

    public void cut(String one, String other) {
        reach.remove(List.of(one, other));
        reach.remove(List.of(other, one));
    }

    public void cutAll() {
        reach.clear();
    }

    public boolean reaches(String from, String to) {
        return reach.contains(List.of(from, to));
    }

    /** Restarts an edge, which loses its protocol state and its outgoing messages but keeps its journal. */
    public void restart(Node node) {
        queues.keySet().removeIf(way -> way.from.equals(node.id));
        node.protocol = start.apply(node);
        node.protocol.tick(now);
    }

    /** Advances the simulated time in ticks. In each tick, some of the messages in flight may remain undelivered. */
    public void run(long millis) {
        for (long end = now + millis; now < end; ) {
            now += TICK_MILLIS;
            for (Node node : nodes.values()) {
                node.protocol.tick(now);
                invariants.run();
            }
            while (random.nextInt(40 * nodes.size()) > 0 && step()) {
                invariants.run();
            }
        }
    }

    /** Delivers all messages in flight without advancing the time. */
    public void settle() {
        while (step()) {
            invariants.run();
        }
    }

    /** Delivers one message in flight, and returns false if there is none. */
    public boolean step() {
        queues.values().removeIf(Deque::isEmpty);
        if (queues.isEmpty()) {
            return false;
        }
        Way way = List.copyOf(queues.keySet()).get(random.nextInt(queues.size()));
        Deque<OverlayMessage> queue = queue(way.from, way.to, way.broadcast);
        Node receiver = nodes.get(way.to);
        if (way.broadcast) {
            node(way.to).protocol.received(way.from, queue.remove());
        } else if (receiver == null) {
            node(way.from).protocol.confirmed(way.to, queue.remove());
        } else if (reaches(way.from, way.to) && reaches(way.to, way.from)) {
            OverlayMessage message = queue.remove();
            receiver.protocol.received(way.from, message);
            node(way.from).protocol.confirmed(way.to, message);
        } else {
            List<OverlayMessage> unconfirmed = List.copyOf(queue);
            queue.clear();
            // The first message may have arrived, with only its confirmation lost.
            if (loss > 0 && random.nextBoolean()) {
                receiver.protocol.received(way.from, unconfirmed.get(0));
            }
            node(way.from).protocol.linkDown(way.to, unconfirmed);
        }
        return true;
    }

    private Deque<OverlayMessage> queue(String from, String to, boolean broadcast) {
        return queues.computeIfAbsent(new Way(from, to, broadcast), none -> new ArrayDeque<>());
    }

    private static OverlayMessage copy(OverlayMessage message) {
        return Codec.decode(Codec.encode(message), OverlayMessage.class);
    }
}
