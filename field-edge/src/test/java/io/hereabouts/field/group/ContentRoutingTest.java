package io.hereabouts.field.group;

import static io.hereabouts.field.journal.RelayedRecords.framed;
import static io.hereabouts.field.journal.RelayedRecords.publication;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.ConstraintParser;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContentRoutingTest {
    private static final TopicFilter BUSES = TopicFilter.parse("bus/#");
    private static final String FAST = "payload.speed > 50";
    private static final Filter BY_TOPIC = new Filter(BUSES, "");
    private static final Filter BY_CONTENT = ContentRouting.filter(BUSES, FAST);

    private final ContentRouting routing =
            new ContentRouting(UserPropertyNames.DEFAULT, new CpuQuotas(() -> 0, () -> 0));
    private final EdgeFilters edge = new EdgeFilters();

    private static Entry entry(byte[] body) {
        return new Entry(0, 1, "bus/7", 0, body);
    }

    private static Publication.Builder slow() {
        return publication("{\"speed\":10}");
    }

    private boolean forwards(Filter filter, Publication.Builder publication) {
        return routing.mayAccept(entry(framed(publication))).test(filter);
    }

    private static Subscription subscription(String filter, Map<String, String> properties) {
        var parsed = (ConstraintParser.Valid) new ConstraintParser(DescriptorLimits.DEFAULT, UserPropertyNames.DEFAULT)
                .parse(name -> Stream.ofNullable(properties.get(name)).toList());
        return Subscription.plain(
                        "c", SubscribedFilter.parse(filter), new Subscription.Options(1, false, false, 0, null))
                .with(parsed.constraint());
    }

    private static Subscription filtered(String expression) {
        return subscription("bus/#", Map.of("content-filter", expression));
    }

    private static Filter ofSession(Subscription subscription) {
        return new Filter(BUSES, Base64.getEncoder().encodeToString(SubscriptionCodec.encode(subscription)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            payload.speed > 50                       | {"speed":57} | true
            payload.speed > 50                       | {"speed":10} | false
            payload.speed > 50                       | not JSON     | false
            entity == 'bus/7' && topic == 'bus/7'    | not JSON     | true
            entity == 'bus/8'                        | {}           | false
            user_properties['line'] == '42'          | {}           | true
            user_properties['line'] == '43'          | {}           | false
            'event-time' in user_properties          | {}           | true
            !('event-time' in user_properties)       | {}           | true
            """)
    void shouldForwardWhatTheSubscribersEdgeCanAccept(String expression, String payload, boolean expected) {
        Publication.Builder publication =
                publication(payload).setUserProperties(List.of(new UserProperty("line", "42")));

        assertThat(forwards(ContentRouting.filter(BUSES, expression), publication))
                .isEqualTo(expected);
        assertThat(forwards(ofSession(filtered(expression)), publication)).isEqualTo(expected);
    }

    @Test
    void shouldForwardWhatReplacesOrClearsARetainedMessage() {
        assertThat(forwards(BY_CONTENT, slow().setRetain(true))).isTrue();
        assertThat(forwards(BY_CONTENT, publication("").setRetain(true))).isTrue();
    }

    @Test
    void shouldForwardEveryPositionForTheDetectionOfEvents() {
        Subscription detecting = subscription(
                "bus/#", Map.of("content-filter", FAST, "geofence", "CIRCLE (2 48, 100)", "detect", "enter"));

        edge.replace(null, detecting);

        assertThat(edge.toSet()).containsExactly(BY_TOPIC);
        assertThat(forwards(ofSession(detecting), slow())).isTrue();
    }

    @Test
    void shouldForwardIfTheFilterOrThePublicationIsNotUnderstood() {
        assertThat(List.of(new Filter(BUSES, "%"), new Filter(BUSES, "AAAA"), ContentRouting.filter(BUSES, "future(")))
                .allMatch(filter -> forwards(filter, slow()));
        assertThat(routing.mayAccept(entry(new byte[3]))).accepts(BY_CONTENT);
    }

    @Test
    void shouldForwardWithoutATestWhileTheCpuQuotaIsExceeded() {
        AtomicLong cpu = new AtomicLong();
        AtomicLong wall = new AtomicLong();
        var costly = new ContentRouting(
                UserPropertyNames.DEFAULT,
                new CpuQuotas(() -> cpu.addAndGet(TimeUnit.MILLISECONDS.toNanos(1_500)), wall::get));
        Entry slow = entry(framed(slow()));

        assertThat(Stream.generate(() -> costly.mayAccept(slow).test(BY_CONTENT))
                        .limit(5))
                .containsExactly(false, false, false, true, true);
        wall.set(TimeUnit.MINUTES.toNanos(1));
        assertThat(costly.mayAccept(slow)).rejects(BY_CONTENT);
    }

    @Test
    void shouldAnnounceAContentFilterUnlessAnotherSubscriptionNeedsEverything() {
        Subscription shared = subscription("$share/g/bus/#", Map.of("content-filter", FAST));
        Subscription plain = subscription("bus/#", Map.of());

        edge.replace(null, shared);
        long changes = edge.changes();
        edge.replace(shared, shared);
        edge.replace(null, filtered(FAST));
        edge.replace(shared, null);
        assertThat(edge.changes()).isEqualTo(changes);
        assertThat(edge.toSet()).containsExactly(BY_CONTENT);

        edge.replace(null, plain);
        assertThat(edge.toSet()).containsExactly(BY_TOPIC);
        edge.replace(plain, null);
        assertThat(edge.toSet()).containsExactly(BY_CONTENT);
        edge.replace(filtered(FAST), null);
        assertThat(edge.toSet()).isEmpty();
    }

    @Test
    void shouldAnnounceOnlyTheTopicFilterBeyondTheLimitOfContentFilters() {
        for (int i = 0; i < 40; i++) {
            edge.replace(null, filtered("entity == '" + "x".repeat(500) + i + "'"));
        }

        assertThat(edge.toSet()).contains(BY_TOPIC);
        assertThat(edge.toSet().stream()
                        .mapToInt(filter -> filter.detail().length())
                        .sum())
                .isLessThanOrEqualTo(EdgeFilters.MAX_CHARACTERS);
    }
}
