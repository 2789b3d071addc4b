package io.hereabouts.bridge.devices;

import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.runtime.mqtt.PayloadText;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bounded sample of the messages that an edge has received without an entity, from which administrators get guessed
 * publish rules.
 *
 * <p>Topic names that differ only in ids, such as {@code gps/van17} and {@code gps/van18}, form a <em>group</em>, which
 * keeps a few recent messages. If there are too many groups, the ones that have most in common with other groups are
 * evicted. A flood from one user or client, or on related topic names, therefore evicts only its own groups. A
 * group keeps only its latest large payload whole, and large payloads are truncated in the order of eviction.
 *
 * <p>Thread-safe. Adding a message never waits for another thread, and copies no payload. In return, a message can be
 * missed if another thread changes the same group, or evicts groups, at the same moment.
 */
public final class UnrecognizedMessages {

    static final int MAX_GROUPS = 128;
    static final int SAMPLES_PER_GROUP = 4;
    static final Duration MAX_AGE = Duration.ofDays(1);

    /** An eviction leaves this many groups, so that its cost is spread over many new groups. */
    private static final int KEPT_GROUPS = MAX_GROUPS * 3 / 4;

    /** Later levels do not distinguish groups, because long topic names end in values, such as a route or a geohash. */
    private static final int GROUPING_LEVELS = 5;

    /** The limit on the sum of the lengths of a message's topic name, client id and user name. */
    private static final int MAX_NAME_CHARACTERS = 1_024;

    /** @param count the number of messages that this one has replaced, plus one */
    private record Sample(
            String topic, String client, String user, long time, ByteBuffer payload, boolean isCut, long count) {

        int largeBytes() {
            return payload.remaining() > SampleMessage.SMALL_PAYLOAD_BYTES ? payload.remaining() : 0;
        }

        Sample cut() {
            ByteBuffer start = payload.slice(payload.position(), SampleMessage.EXCERPT_BYTES);
            ByteBuffer copy = ByteBuffer.allocate(start.remaining()).put(start).flip();
            return new Sample(topic, client, user, time, copy, /* isCut= */ true, count);
        }
    }

    /** @param shared the sum of the numbers of groups that have each of this group's traits */
    private record Ranked(Group group, int shared, long time) {}

    private final Supplier<DeviceRules> rules;
    private final InstantSource clock;
    private final long seed;
    private final Map<Long, Group> groups = new ConcurrentHashMap<>();
    private final Lock evicting = new ReentrantLock();
    private volatile long rulesChangedAt = Long.MIN_VALUE;

    /** An upper bound of the bytes of the large payloads. Guarded by {@link #evicting}. */
    private long largeBytes;

    /**
     * @param rules supplies the current rules
     * @param seed a random number, so that no client can choose a topic name that falls into the group of another
     */
    UnrecognizedMessages(Supplier<DeviceRules> rules, InstantSource clock, long seed) {
        this.rules = rules;
        this.clock = clock;
        this.seed = seed;
    }

    /** Notes that new rules have taken effect. */
    void rulesChanged() {
        rulesChangedAt = clock.millis();
    }

    /**
     * Adds a message that has no entity, unless its topic name is one of Hereabouts' own.
     *
     * @param payload is kept without a copy, so nobody may change it; it must not be a part of a larger array
     */
    public void add(String topic, String client, String user, ByteBuffer payload) {
        if (topic.length() + client.length() + user.length() > MAX_NAME_CHARACTERS
                || topic.startsWith("hereabouts/")
                || topic.startsWith(TrackerTopics.DOCTOR)) {
            return;
        }
        long now = clock.millis();
        long key = groupOf(topic);
        Group group = groups.get(key);
        if (group != null) {
            group.add(topic, client, user, now, payload);
        } else if (groups.size() < MAX_GROUPS || evict(now)) {
            group = new Group(key, topic, client, user);
            group.add(topic, client, user, now, payload);
            groups.putIfAbsent(key, group);
        }
        if (group != null && payload.remaining() > SampleMessage.SMALL_PAYLOAD_BYTES) {
            limitLargePayloads(group, now);
        }
    }

    private void limitLargePayloads(Group changed, long now) {
        if (!evicting.tryLock()) {
            changed.cutLargePayloads();
            return;
        }
        try {
            largeBytes += changed.largeBytes();
            if (largeBytes > SampleMessage.LARGE_PAYLOADS_BYTES) {
                largeBytes = 0;
                for (Group group : rarestFirst(now)) {
                    if (largeBytes + group.largeBytes() > SampleMessage.LARGE_PAYLOADS_BYTES) {
                        group.cutLargePayloads();
                    }
                    largeBytes += group.largeBytes();
                }
            }
        } finally {
            evicting.unlock();
        }
    }

    /** Hashes the first levels of a topic name. All levels with two or more digits count as equal. */
    private long groupOf(String topic) {
        long hash = seed;
        int at = 0;
        for (int level = 0; level < GROUPING_LEVELS && at <= topic.length(); level++, at++) {
            long withLevel = hash;
            int digits = 0;
            for (; at < topic.length() && topic.charAt(at) != '/'; at++) {
                char c = topic.charAt(at);
                digits += c >= '0' && c <= '9' ? 1 : 0;
                withLevel = mix(withLevel, c);
            }
            hash = digits < 2 ? mix(withLevel, '/') : mix(hash, '+');
        }
        return hash;
    }

    private static long mix(long hash, char c) {
        return Long.rotateLeft((hash ^ c) * 0x9E3779B97F4A7C15L, 31);
    }

    /** Makes room for new groups. Returns false if another thread is doing that. */
    private boolean evict(long now) {
        if (!evicting.tryLock()) {
            return false;
        }
        try {
            rarestFirst(now).stream().skip(KEPT_GROUPS).forEach(group -> groups.remove(group.key));
            return true;
        } finally {
            evicting.unlock();
        }
    }

    /**
     * Sorts the groups by how many traits they share with other groups, and then by age. Removes the groups that have
     * no recent message.
     */
    private List<Group> rarestFirst(long now) {
        groups.values().removeIf(group -> isExpired(group.lastTime(), now));
        List<Group> all = List.copyOf(groups.values());
        Map<String, Integer> frequencies = new HashMap<>(8 * MAX_GROUPS);
        all.forEach(group -> group.traits.forEach(trait -> frequencies.merge(trait, 1, Integer::sum)));
        List<Ranked> ranked = new ArrayList<>(all.size());
        for (Group group : all) {
            int shared = 0;
            for (String trait : group.traits) {
                shared += frequencies.getOrDefault(trait, 0);
            }
            ranked.add(new Ranked(group, shared, group.lastTime()));
        }
        ranked.sort((a, b) ->
                a.shared() == b.shared() ? Long.compare(b.time(), a.time()) : Integer.compare(a.shared(), b.shared()));
        return ranked.stream().map(Ranked::group).toList();
    }

    private static boolean isExpired(long time, long now) {
        return time < now - MAX_AGE.toMillis();
    }

    /**
     * Returns the messages that the current rules would not recognize either, and forgets the others. Messages that are
     * part of a flood come last. Applies the rules to each message, so do not call it on an event loop.
     */
    public List<Unrecognized> list() {
        long now = clock.millis();
        List<Unrecognized> listed = new ArrayList<>();
        for (Group group : rarestFirst(now)) {
            for (Sample sample : group.all()) {
                Optional<Unrecognized> examined = isExpired(sample.time(), now) ? Optional.empty() : examine(sample);
                examined.ifPresentOrElse(listed::add, () -> group.remove(sample));
            }
        }
        return Unrecognized.withinLimit(listed);
    }

    private Optional<Unrecognized> examine(Sample sample) {
        PublishRule.Match match = rules.get()
                .match(new DeviceMessage(
                        sample.topic(),
                        sample.payload().asReadOnlyBuffer(),
                        sample.client(),
                        sample.user(),
                        sample.time()));
        if (match == null) {
            return Optional.of(describe(sample, null));
        }
        List<String> reasons = new ArrayList<>();
        if (!sample.isCut()) {
            Optional.ofNullable(match.metadata().missing().get("entity")).ifPresent(reasons::add);
        } else if (match.isAboutEntity() && sample.time() > rulesChangedAt) {
            // An excerpt cannot show whether a rule works, but these same rules have failed on the whole payload.
            reasons.add("the payload is too large to find out why");
        }
        return reasons.stream()
                .findFirst()
                .map(reason -> describe(sample, new Unrecognized.Failure(match.pattern(), reason)));
    }

    private static Unrecognized describe(Sample sample, Unrecognized.@Nullable Failure failure) {
        PayloadText payload = PayloadText.of(sample.payload(), sample.isCut());
        return new Unrecognized(
                new SampleMessage(
                        sample.topic(),
                        sample.client(),
                        sample.user(),
                        Timestamps.format(sample.time()),
                        payload.text(),
                        payload.isBinary(),
                        sample.isCut()),
                sample.count(),
                failure);
    }

    /** The latest messages of one group. */
    private static final class Group {

        final long key;

        /** What the groups of a flood may have in common, taken from the first message of this group. */
        final List<String> traits;

        private final AtomicReferenceArray<@Nullable Sample> slots = new AtomicReferenceArray<>(SAMPLES_PER_GROUP);

        Group(long key, String topic, String client, String user) {
            this.key = key;
            this.traits = List.of(
                    "user " + user,
                    "client " + client,
                    "first level " + topic.substring(0, Math.max(0, topic.indexOf('/', 1))),
                    "last level " + topic.substring(topic.lastIndexOf('/') + 1));
        }

        void add(String topic, String client, String user, long time, ByteBuffer payload) {
            int slot = slotFor(topic, client);
            Sample replaced = slots.get(slot);
            long count = replaced == null ? 1 : replaced.count() + 1;
            Sample sample = new Sample(topic, client, user, time, payload, /* isCut= */ false, count);
            if (sample.largeBytes() > SampleMessage.MAX_PAYLOAD_BYTES) {
                sample = sample.cut();
            } else if (sample.largeBytes() > 0) {
                cutLargePayloads();
            }
            slots.lazySet(slot, sample);
        }

        int largeBytes() {
            return all().stream().mapToInt(Sample::largeBytes).sum();
        }

        void cutLargePayloads() {
            for (int slot = 0; slot < SAMPLES_PER_GROUP; slot++) {
                Sample sample = slots.get(slot);
                if (sample != null && sample.largeBytes() > 0) {
                    slots.compareAndSet(slot, sample, sample.cut());
                }
            }
        }

        /**
         * Chooses a free slot, or else the slot of the oldest message among the most similar ones. A busy publisher
         * thus replaces its own messages, and leaves those of a quiet publisher.
         */
        private int slotFor(String topic, String client) {
            int chosen = 0;
            int mostSimilar = -1;
            long oldest = Long.MAX_VALUE;
            for (int slot = 0; slot < SAMPLES_PER_GROUP; slot++) {
                Sample sample = slots.get(slot);
                if (sample == null) {
                    return slot;
                }
                int similarity =
                        !sample.client().equals(client) ? 0 : sample.topic().equals(topic) ? 2 : 1;
                if (similarity > mostSimilar || (similarity == mostSimilar && sample.time() < oldest)) {
                    chosen = slot;
                    mostSimilar = similarity;
                    oldest = sample.time();
                }
            }
            return chosen;
        }

        List<Sample> all() {
            List<Sample> all = new ArrayList<>(SAMPLES_PER_GROUP);
            for (int slot = 0; slot < SAMPLES_PER_GROUP; slot++) {
                Sample sample = slots.get(slot);
                if (sample != null) {
                    all.add(sample);
                }
            }
            return all;
        }

        /** Returns the time of the newest message, or the smallest long if there is none. */
        long lastTime() {
            long last = Long.MIN_VALUE;
            for (int slot = 0; slot < SAMPLES_PER_GROUP; slot++) {
                Sample sample = slots.get(slot);
                last = sample == null ? last : Math.max(last, sample.time());
            }
            return last;
        }

        void remove(Sample sample) {
            for (int slot = 0; slot < SAMPLES_PER_GROUP; slot++) {
                slots.compareAndSet(slot, sample, null);
            }
        }
    }
}
