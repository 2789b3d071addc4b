package io.hereabouts.console.operations;

import static io.hereabouts.security.Permission.ADMINISTER;
import static io.javalin.http.HandlerType.GET;
import static io.javalin.http.HandlerType.POST;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.rules.guess.Preview;
import io.hereabouts.rules.guess.RuleGuess;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging.Page;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.status.RuleProblem;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints below {@code /api/devices}, which guess publish rules for messages without an entity, and try a rule on
 * a message. Thread-safe.
 */
final class DevicesApi {

    private static final int MAX_RULE_CHARACTERS = 16 << 10;

    private record Guesses(
            List<RuleGuess> guesses, @Nullable String next, Set<String> unreachable, List<RuleProblem> problems) {}

    private record Trial(@Nullable JsonNode rule, @Nullable Given message) {}

    /** A {@link SampleMessage} in which only the topic name is mandatory. */
    private record Given(
            @Nullable String topic,
            @Nullable String client,
            @Nullable String user,
            @Nullable String at,
            @Nullable String payload,
            boolean binary,
            boolean truncated) {}

    private final Function<Request, Edges> edges;
    private final InstantSource clock;

    /** @param edges returns a client of all edges, with the credentials of a request */
    DevicesApi(Function<Request, Edges> edges, InstantSource clock) {
        this.edges = edges;
        this.clock = clock;
    }

    void addTo(Routes routes) {
        Shares guesses = new Shares("guesses of rules", 2, Duration.ofSeconds(5));
        Shares previews = new Shares("previews of rules", 2, Duration.ofSeconds(5));
        routes.add(GET, "/api/devices/unrecognized", ADMINISTER, Routes.limited(guesses, this::unrecognized));
        routes.add(POST, "/api/devices/preview", ADMINISTER, Routes.limited(previews, this::preview));
    }

    private Guesses unrecognized(Request request) {
        Edges.Listing<Unrecognized> messages = edges.apply(request).unrecognized();
        Page<RuleGuess> page = request.paging().pageOfRanking(RuleGuess.of(messages.items()), Request.JSON);
        List<RuleProblem> problems = edges.apply(request).summaries().stream()
                .flatMap(edge -> edge.ruleProblems().stream())
                .toList();
        return new Guesses(page.items(), page.next(), messages.unreachable().keySet(), problems);
    }

    private Preview preview(Request request) {
        Trial trial = request.body(Trial.class);
        return Preview.of(
                parse(Request.required("rule", trial.rule())), complete(Request.required("message", trial.message())));
    }

    private static PublishRule parse(JsonNode rule) {
        String text = rule.isTextual() ? rule.textValue() : rule.toString();
        if (text.length() > MAX_RULE_CHARACTERS) {
            throw new HttpStatusException(400, "rule: is longer than " + MAX_RULE_CHARACTERS + " characters");
        }
        try {
            return PublishRule.parse(text);
        } catch (InvalidDocumentException e) {
            throw new HttpStatusException(400, "rule: " + e.getMessage());
        }
    }

    private SampleMessage complete(Given given) {
        String topic = Request.required("message.topic", given.topic());
        long at = given.at() == null
                ? clock.millis()
                : Timestamps.parse(given.at())
                        .orElseThrow(() -> new HttpStatusException(
                                400, "message.at: expected RFC 3339, such as 2024-03-01T12:00:00Z"));
        SampleMessage message = new SampleMessage(
                Request.parsed("message.topic", () -> TopicName.parse(topic)).value(),
                Objects.requireNonNullElse(given.client(), ""),
                Objects.requireNonNullElse(given.user(), ""),
                Timestamps.format(at),
                Objects.requireNonNullElse(given.payload(), ""),
                given.binary(),
                given.truncated());
        var _ = Request.parsed("message.payload", message::bytes);
        return message;
    }
}
