package io.hereabouts.overlay;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.Map;

/** What edges send each other. A protocol ignores the messages of the other. Not changed once sent. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY)
@JsonSubTypes({
    @JsonSubTypes.Type(name = "HB", value = Message.Heartbeat.class),
    @JsonSubTypes.Type(name = "SUB", value = Message.Sub.class),
    @JsonSubTypes.Type(name = "UNS", value = Message.Uns.class),
    @JsonSubTypes.Type(name = "PUB", value = Message.Pub.class),
    @JsonSubTypes.Type(name = "MIG", value = Message.Mig.class),
    @JsonSubTypes.Type(name = "REP", value = Message.Rep.class),
    @JsonSubTypes.Type(name = "FILTERS", value = Message.Filters.class),
    @JsonSubTypes.Type(name = "BMIG", value = Message.BMig.class),
    @JsonSubTypes.Type(name = "BQUERY", value = Message.BQuery.class),
    @JsonSubTypes.Type(name = "BSUB", value = Message.BSub.class),
    @JsonSubTypes.Type(name = "ANN", value = Message.Announce.class),
    @JsonSubTypes.Type(name = "OPEN", value = Message.Open.class),
    @JsonSubTypes.Type(name = "ENT", value = Message.Entries.class),
    @JsonSubTypes.Type(name = "CLOSE", value = Message.Close.class)
})
public sealed interface Message {

    /**
     * The paper's (t, h), and one more counter between them.
     *
     * @param t counts the messages that the subscriber has sent
     * @param repairs counts how often, since then, its broker has contradicted another that claimed it
     * @param h hops from the subscriber
     */
    record Stamp(long t, int repairs, int h) {
        /** As the subscriber sends it. */
        public static Stamp of(long t) {
            return new Stamp(t, 0, 0);
        }

        /** The higher t wins, then the later repair, and then the smaller h. */
        public boolean supersedes(Stamp other) {
            return t != other.t ? t > other.t : repairs != other.repairs ? repairs > other.repairs : h < other.h;
        }

        public Stamp after(int hops) {
            return new Stamp(t, repairs, h + hops);
        }
    }

    /**
     * {@code mft}, broadcast: a round of a leader.
     *
     * @param rank of the leader; the lower wins, and then the lower id
     * @param parent of the sender; empty for the leader
     */
    record Heartbeat(String leader, long rank, long round, String parent) implements Message {}

    /** {@code mft}: a subscriber has one more filter. */
    record Sub(String subscriber, Filter filter, Stamp stamp) implements Message {}

    /** {@code mft}: a subscriber has one filter less. */
    record Uns(String subscriber, Filter filter, Stamp stamp) implements Message {}

    /** {@code mft}: a publication, for all subscribers behind the receiver. */
    record Pub(Entry publication) implements Message {}

    /** {@code mft}: a subscriber has moved. */
    record Mig(String subscriber, Stamp stamp) implements Message {}

    /** {@code mft}: a publication that was queued for one subscriber, and how many hops it has made since. */
    record Rep(String subscriber, Entry publication, int hops) implements Message {}

    /** {@code mft}: a broker's answer to the MIG of a subscriber. */
    record Filters(List<Filter> filters) implements Message {}

    /**
     * {@code mft}: a broker has a new parent.
     *
     * @param children the paper's C: subscribers at and below that broker
     * @param others the paper's O: the rest
     * @param hops from that broker
     */
    record BMig(String broker, Map<String, Stamp> children, Map<String, Stamp> others, int hops) implements Message {}

    /** {@code mft}: asks for the filters of a subscriber, if the receiver has a higher t. */
    record BQuery(String subscriber, long t) implements Message {}

    /** {@code mft}: all filters of a subscriber. */
    record BSub(String subscriber, List<Filter> filters, Stamp stamp) implements Message {}

    /**
     * {@code replicate}, broadcast: what the sender has.
     *
     * @param total of its version vector
     * @param sample a few runs of that vector, in turns
     */
    record Announce(long total, VersionVector sample) implements Message {}

    /**
     * {@code replicate}: asks for all entries beyond a version vector, now and as they come.
     *
     * @param full whether the sender has no space for entries that have to reach Kafka
     * @param answer false if the receiver is to answer with its own
     */
    record Open(VersionVector versions, boolean full, boolean answer) implements Message {}

    /** {@code replicate}: entries in the order of the sender's journal, and whether it has more. */
    record Entries(List<Item> items, boolean more) implements Message {}

    /**
     * An entry, and its place in the run.
     *
     * @param previous the sender has no entry between this counter and the entry's
     * @param deleted up to this counter it has deleted entries for space; others are superseded state
     * @param entry without a name if the sender does not have it either
     */
    record Item(long previous, long deleted, Entry entry) {}

    /** {@code replicate}: ends a link. */
    record Close() implements Message {}
}
