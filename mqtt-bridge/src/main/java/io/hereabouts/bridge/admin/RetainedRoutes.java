package io.hereabouts.bridge.admin;

import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.edgeapi.RetainedInfo;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the HTTP requests that list and clear the retained messages of a topic filter or an entity. Thread-safe. */
public final class RetainedRoutes {

    private static final Logger AUDIT = LoggerFactory.getLogger(Audit.LOGGER);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Publishing publishing;
    private final InstantSource clock;

    public RetainedRoutes(Publishing publishing, InstantSource clock) {
        this.publishing = publishing;
        this.clock = clock;
    }

    RetainedInfo.Listing list(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        var page = page(filter(query), entity(query), Paging.parse(query), key -> describe(key).stream()
                .toList());
        return new RetainedInfo.Listing(
                page.items().stream().flatMap(List::stream).toList(), page.next());
    }

    /** Clears one page of messages. */
    RetainedInfo.Cleared clear(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        TopicFilter filter = filter(query);
        try {
            publishing.checkAvailable(1);
        } catch (RefusedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
        // The index of a cursor counts earlier messages, which the previous request has cleared.
        var after = new Paging.Cursor(Paging.parse(query).after().key(), 0);
        Paging.Page<RetainedKey> page = page(filter, entity(query), new Paging(after, Paging.MAX_LIMIT), key -> key);
        AUDIT.warn(
                "clearing retained messages={} filter={} entity={} by user={}",
                page.items().size(),
                Audit.quoted(filter.value()),
                Audit.quoted(entity(query)),
                Audit.quoted(caller.user().orElse("")));
        Futures.await(publishing.clearing().clear(page.items(), clock.millis()), TIMEOUT, "clear retained messages");
        return new RetainedInfo.Cleared(page.items().size(), page.next());
    }

    private <T> Paging.Page<T> page(
            TopicFilter filter, String entity, Paging paging, Function<RetainedKey, T> describe) {
        String firstTopic = paging.after().key().split("\0", -1)[0];
        var keys = publishing.retained().retainedKeys().tailSet(RetainedKey.before(firstTopic)).stream()
                .filter(key -> filter.matches(key.topic())
                        && (entity.isEmpty() || key.entity().equals(entity)));
        return paging.page(keys, key -> key.topic() + "\0" + key.entity(), describe, JsonMappers.PLAIN);
    }

    /** Returns empty if the message has just been cleared. */
    private Optional<RetainedInfo> describe(RetainedKey key) {
        return publishing
                .retained()
                .retainedMessage(key)
                .map(message -> new RetainedInfo(
                        key.topic(),
                        key.entityId().map(EntityId::value).orElse(null),
                        message.getPublisher(),
                        Instant.ofEpochMilli(message.getEventTime()).toString(),
                        expires(message),
                        message.getPayload().remaining(),
                        preview(message)));
    }

    /** The interval of a message that no edge has received counts from the Kafka timestamp, which is not known here. */
    private static @Nullable String expires(Publication message) {
        return message.getMessageExpiryInterval() == null || message.getEdge().isEmpty()
                ? null
                : Instant.ofEpochMilli(Expiry.of(message, message.getEventTime()))
                        .toString();
    }

    private static String entity(Map<String, String> query) {
        return query.getOrDefault("entity", "");
    }

    private static String preview(Publication message) {
        ByteBuffer payload = message.getPayload();
        return StandardCharsets.UTF_8
                .decode(payload.slice(payload.position(), Math.min(payload.remaining(), RetainedInfo.PREVIEW_BYTES)))
                .toString();
    }

    private static TopicFilter filter(Map<String, String> query) {
        try {
            return TopicFilter.parse(query.getOrDefault("filter", ""));
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "filter: " + e.getMessage());
        }
    }
}
