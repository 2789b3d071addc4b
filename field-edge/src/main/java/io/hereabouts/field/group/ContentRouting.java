package io.hereabouts.field.group;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Base64;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tests a publication against the content filters of the group's subscribers, so that {@code mft} forwards it only to
 * those that accept it. The subscriber's edge tests the publication again, so in case of doubt it is forwarded.
 *
 * <p>All tests share one {@linkplain CpuQuotas CPU quota}. While that is exceeded, every publication is forwarded, and
 * the subscriber's edge ends the session whose filters are too costly. Not thread-safe.
 */
public final class ContentRouting {
    private static final String EXPRESSION_PREFIX = "?";
    private static final long NANOS_PER_PUBLICATION = 200_000;

    private final UserPropertyNames names;
    private final CpuQuotas.Quota quota;

    public ContentRouting(UserPropertyNames names, CpuQuotas quotas) {
        this.names = names;
        this.quota = quotas.open("overlay", null);
    }

    /** Returns the overlay's filter for the publications that match a topic filter and a content filter. */
    public static Filter filter(TopicFilter topics, String expression) {
        return new Filter(topics, EXPRESSION_PREFIX + expression);
    }

    /** Returns a test of whether a filter may accept the content of this publication. The topic is not tested. */
    public Predicate<Filter> mayAccept(Entry publication) {
        quota.earn(NANOS_PER_PUBLICATION);
        return new Content(publication);
    }

    /**
     * Returns the content filter by which publications are routed for a filter, or an empty string if there is none.
     * The detail is a result of {@link #filter}, or a subscription of an {@link Announcement}.
     */
    private static String expressionOf(String detail) throws UndecodableException {
        if (detail.startsWith(EXPRESSION_PREFIX)) {
            return detail.substring(EXPRESSION_PREFIX.length());
        }
        StoredSubscription stored = Framing.decode(Base64.getDecoder().decode(detail), StoredSubscription.class);
        return stored.getDetection().isEmpty() ? stored.getContentFilter() : "";
    }

    /** One publication, which is decoded when the first content filter needs it. */
    private final class Content implements Predicate<Filter> {
        private final Entry entry;
        private @Nullable List<ContentFilter.Input> forms;

        Content(Entry entry) {
            this.entry = entry;
        }

        @Override
        public boolean test(Filter filter) {
            if (filter.detail().isEmpty() || !quota.tryStart(0)) {
                return true;
            }
            try {
                String expression = expressionOf(filter.detail());
                return expression.isEmpty() || passes(ContentFilter.compile(expression));
            } catch (UndecodableException | RuntimeException | StackOverflowError e) {
                return true;
            } finally {
                quota.stop();
            }
        }

        private boolean passes(ContentFilter filter) throws UndecodableException {
            forms = forms == null ? decode() : forms;
            return forms.isEmpty()
                    || forms.get(0).test(filter) == ContentFilter.Verdict.TRUE
                    || (filter.readsUserProperties() && forms.get(1).test(filter) == ContentFilter.Verdict.TRUE);
        }

        /**
         * Returns the publication as the subscriber's edge sees it if it arrives in time, and if it arrives late and
         * gets {@code event-time}. Returns nothing for a retained message, which is not filtered, because the edge
         * would otherwise keep the outdated message that this one replaces or clears.
         */
        private List<ContentFilter.Input> decode() throws UndecodableException {
            RelayedPublication relayed = Framing.decode(entry.body(), RelayedPublication.class);
            Publication publication = UplinkProtocol.unwrap(relayed, /* receivedAt= */ 0, names);
            var message = new Message(relayed.getKey(), publication, 0, null, null);
            return publication.getRetain()
                    ? List.of()
                    : List.of(message.content(), message.withEventTime(names).content());
        }
    }
}
