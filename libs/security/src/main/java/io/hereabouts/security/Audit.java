package io.hereabouts.security;

import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log: writes a line for each denied request, revoked session and change of the rules to the logger
 * {@code hereabouts.audit}. An instance writes at most {@value #MAX_PER_SECOND} lines in a second, so that a flood of
 * requests cannot fill the disk. The number of suppressed lines is logged too. Text from clients is quoted and
 * shortened, and its line breaks are escaped. Thread-safe.
 */
public final class Audit {

    public static final String LOGGER = "hereabouts.audit";

    private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
    private static final int MAX_PER_SECOND = 50;
    private static final int MAX_CHARACTERS = 120;

    private final InstantSource clock;
    private long second;
    private int lines;
    private long suppressed;

    public Audit(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Logs a denied request.
     *
     * @param packet the kind of request, such as {@code publish}
     * @param reason the value of the tag {@code reason} in the counter of refusals
     * @param detail an explanation for the operator
     */
    public void denied(String packet, String client, String user, String address, String reason, String detail) {
        if (!mayLog("denials")) {
            return;
        }
        LOG.warn(
                "denied {} reason={} client={} user={} address={} detail={}",
                packet,
                reason,
                quoted(client),
                quoted(user),
                address,
                quoted(detail));
    }

    /**
     * Logs that the edge has ended a session because of a change of its user, its grants or the security file.
     *
     * @param discarded the number of queued messages that were discarded
     * @param isCatchingUp whether the session had not read all its messages from Kafka, so that more may be lost
     */
    public void sessionEnded(String client, String cause, int discarded, boolean isCatchingUp) {
        if (mayLog("ended sessions")) {
            LOG.warn(
                    "ended the session of client {} and discarded {}{} queued {}: {}",
                    quoted(client),
                    isCatchingUp ? "at least " : "",
                    discarded,
                    discarded == 1 ? "message" : "messages",
                    cause);
        }
    }

    /** Logs a mistake of a client for which the edge refuses nothing. The parameters are those of {@link #denied}. */
    public void clientProblem(String client, String user, String address, String reason, String detail) {
        if (mayLog("lines")) {
            LOG.warn(
                    "problem reason={} client={} user={} address={} detail={}",
                    reason,
                    quoted(client),
                    quoted(user),
                    address,
                    quoted(detail));
        }
    }

    /** Logs that the edge has removed a subscription that the security file no longer allows. */
    public void subscriptionRevoked(String client, String cause) {
        if (mayLog("lines")) {
            LOG.warn("revoked a subscription of client {}: {}", quoted(client), quoted(cause));
        }
    }

    /** Logs an accepted subscription that will receive nothing under the current rules. */
    public void subscribedToUnknownEvents(String client, String topicFilter) {
        if (mayLog("lines")) {
            LOG.warn("client {} subscribed to {}, but no rule causes such events", quoted(client), quoted(topicFilter));
        }
    }

    /** Logs that a user has stored a new version of the rules. The rate limit never suppresses this line. */
    public void rulesChanged(String user, String address, long version, String change) {
        LOG.warn(
                "changed rules version={} user={} address={} change={}",
                version,
                quoted(user),
                address,
                quoted(change));
    }

    /** Logs a request to delete the state of entities. The rate limit never suppresses this line. */
    public void forgetting(String user, String address, String entities, boolean erasesHistory) {
        LOG.warn(
                "forgetting entities={} history={} user={} address={}",
                quoted(entities),
                erasesHistory,
                quoted(user),
                address);
    }

    /** Logs a request to undo a replay or to erase a range of history. The rate limit never suppresses this line. */
    public void correcting(String user, String address, String request) {
        LOG.warn("correcting history request={} user={} address={}", quoted(request), quoted(user), address);
    }

    /** Returns whether the rate limit allows another line. If so, first logs the number of suppressed lines. */
    private boolean mayLog(String events) {
        long omitted = claimLine();
        if (omitted > 0) {
            LOG.warn("{} {} were not logged, because the audit log is rate-limited", omitted, events);
        }
        return omitted >= 0;
    }

    /**
     * Applies the rate limit to the next line. Returns -1 if that line must be suppressed. Otherwise returns the number
     * of lines that were suppressed since the last logged line.
     */
    private synchronized long claimLine() {
        long now = clock.millis() / 1_000;
        if (now != second) {
            second = now;
            lines = 0;
        }
        if (lines >= MAX_PER_SECOND) {
            suppressed++;
            return -1;
        }
        lines++;
        long before = suppressed;
        suppressed = 0;
        return before;
    }

    /** Quotes, escapes and shortens text from a client, so that the text cannot forge a line in the log. */
    public static String quoted(String text) {
        return '"' + escaped(text) + '"';
    }

    /** Escapes and shortens text from a client, so that the text can neither begin a line nor control a terminal. */
    public static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        text.chars().limit(MAX_CHARACTERS).forEach(c -> {
            if (c == '"' || c == '\\') {
                escaped.append('\\').append((char) c);
            } else if (Character.isISOControl(c)
                    || Character.getType(c) == Character.FORMAT
                    || c == 0x2028
                    || c == 0x2029
                    || Character.isSurrogate((char) c)) {
                escaped.append(String.format("\\u%04x", c));
            } else {
                escaped.append((char) c);
            }
        });
        return escaped.append(text.length() > MAX_CHARACTERS ? "…" : "").toString();
    }
}
