package io.hereabouts.console.rules;

import static io.hereabouts.security.Permission.ADMINISTER;
import static io.javalin.http.HandlerType.DELETE;
import static io.javalin.http.HandlerType.GET;
import static io.javalin.http.HandlerType.PATCH;
import static io.javalin.http.HandlerType.PUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.rules.RuleNeighborhood;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.RulesSchema;
import io.hereabouts.rules.RulesText;
import io.hereabouts.rules.device.CoveredRules;
import io.hereabouts.rules.store.DiscardedData;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStatus;
import io.hereabouts.rules.store.RulesStatus.Follower;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.rules.store.RulesVersion;
import io.hereabouts.rules.webhook.WebhookStatus;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging.Page;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.InvalidDocumentException.DocumentProblem;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.security.Audit;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints under {@code /api/rules}. The {@code ETag} of the rules is their version number.
 *
 * <p>Every change is made to the newest version, is validated as a whole, and is stored only if that version is still
 * the newest. Otherwise it begins again, so that its preconditions are tested against the version that has won. This
 * holds across all consoles. A change that discards data is refused unless the request confirms that. Thread-safe.
 */
public final class RulesApi implements AutoCloseable {

    /** The time for which the answer to a change waits until all processes use the new version. */
    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_ATTEMPTS = 10;

    private record Version(long version, String user, Instant time) {
        static Version of(RulesVersion stored) {
            return new Version(stored.number(), stored.user(), Instant.ofEpochMilli(stored.storedAt()));
        }
    }

    private record Status(
            long version,
            @Nullable String file,
            List<Follower> processes,
            List<RuleProblem> problems,
            List<WebhookStatus> webhooks) {}

    /**
     * @param replaced the version that was the newest before; null if there was none
     * @param discarded sentences about the data that the change discards
     * @param problems the rules that can never apply
     * @param pending the processes that do not use {@code version} yet
     */
    private record Applied(
            long version,
            boolean changed,
            @Nullable Version replaced,
            List<String> discarded,
            List<RuleProblem> problems,
            List<Follower> pending) {}

    /** Computes the new text from the newest version. It is called again if another change comes first. */
    private interface Edit {
        String apply(RulesVersion newest) throws RefusedRulesException;
    }

    private record Versions(
            List<Version> versions, @Nullable String next) {}

    private final ConsoleConfig config;
    private final RuleCosts costs;
    private final RulesStore store;
    private final RulesMonitor monitor;
    private final JsonNode schema = RulesSchema.bundled();
    private final Audit audit = new Audit(Clock.systemUTC());

    /** Limits the requests that wait for the one connection to Kafka. */
    private final Shares reads = new Shares("requests for the rules", 4, Duration.ofSeconds(10));

    /** Limits concurrent changes, because each parses two documents and may resolve their neighborhoods. */
    private final Shares changes = new Shares("changes of the rules", 2, Duration.ofSeconds(20));

    public RulesApi(ConsoleConfig config, WorldModel world) {
        this.config = config;
        this.costs = new RuleCosts(world, config.resolution(), System::nanoTime);
        this.store = new RulesStore(config.kafka(), config.topics());
        this.monitor = new RulesMonitor(config.kafka(), config.topics(), config.edgeTimeout());
    }

    public void addTo(Routes routes) {
        routes.add(GET, "/api/rules", ADMINISTER, Routes.limited(reads, this::get));
        routes.add(GET, "/api/rules/versions", ADMINISTER, Routes.limited(reads, this::versions));
        routes.add(GET, "/api/rules/status", ADMINISTER, Routes.limited(reads, request -> status()));
        // An editor that validates a file cannot log in.
        routes.addSelfAuthorizing(GET, "/api/rules/schema", request -> schema);
        routes.add(PUT, "/api/rules", ADMINISTER, listingProblems(routes.idempotent(this::putAll)));
        routes.add(PATCH, "/api/rules", ADMINISTER, listingProblems(routes.idempotent(this::patch)));
        routes.add(PUT, "/api/rules/{key}/<name>", ADMINISTER, listingProblems(routes.idempotent(this::putOne)));
        routes.add(DELETE, "/api/rules/{key}/<name>", ADMINISTER, listingProblems(routes.idempotent(this::deleteOne)));
        new SecretUrls(config.secrets()).addTo(routes);
        new WebhookTestApi(config, store, monitor).addTo(routes);
    }

    private static Routes.Endpoint listingProblems(Routes.Endpoint endpoint) {
        return request -> {
            try {
                return endpoint.answer(request);
            } catch (RefusedRulesException e) {
                request.http().status(e.status()).json(e.body());
                return null;
            }
        };
    }

    private @Nullable JsonNode get(Request request) throws IOException {
        RulesVersion version = request.query("version").isEmpty()
                ? store.newest()
                : kept(request.query("version", 0, Integer.MAX_VALUE));
        request.http().header("ETag", tagOf(version)).res().addHeader("Vary", "Accept");
        String accept = Objects.requireNonNullElse(request.http().header("Accept"), "");
        if (accept.contains("application/json") && !accept.contains("yaml")) {
            return textOf(version).json();
        }
        request.http()
                .status(200)
                .contentType("application/yaml")
                .outputStream()
                .write(version.text().getBytes(UTF_8));
        return null;
    }

    private Versions versions(Request request) {
        Function<RulesVersion, String> newestFirst = each -> HexFormat.of().toHexDigits(Long.MAX_VALUE - each.number());
        Page<Version> page = request.paging().page(store.versions().stream(), newestFirst, Version::of, Request.JSON);
        return new Versions(page.items(), page.next());
    }

    private RulesVersion kept(int number) {
        return store.versions().stream()
                .filter(each -> each.number() == number)
                .findFirst()
                .orElseThrow(() -> new HttpStatusException(
                        404, "version " + number + " of the rules does not exist, or is no longer kept"));
    }

    private Status status() throws InterruptedException {
        RulesVersion newest = store.newest();
        RulesStatus status = monitor.status(newest);
        return new Status(
                newest.number(),
                config.rulesFile().map(Path::toString).orElse(null),
                status.processes(),
                status.problems(),
                status.webhooks());
    }

    private Applied putAll(Request request) throws Exception {
        String text = Request.text(request.http(), Request.MAX_BODY_BYTES);
        String mode = request.query("mode");
        if (mode.equals("add")) {
            return addAll(request, text);
        }
        if (!mode.isEmpty() && !mode.equals("replace")) {
            throw new HttpStatusException(400, "mode: is '" + mode + "', expected add or replace");
        }
        // A client that names the stored version has seen the rules that it leaves out.
        String tags = request.http().header("If-Match");
        boolean mayRemove = mode.equals("replace") || (tags != null && !tags.contains("*"));
        return change(request, List.of("replace all"), mayRemove, newest -> {
            requireNew(request, newest.number() > 0, "rules are already stored");
            return text;
        });
    }

    private Applied addAll(Request request, String text) throws Exception {
        try {
            return change(
                    request,
                    List.of("add a document"),
                    /* mayRemove= */ false,
                    newest -> {
                        requireNew(request, newest.number() > 0, "rules are already stored");
                        try {
                            // An empty body is an error, although an empty stored text stands for no rules.
                            return text.isEmpty() ? text : textOf(newest).withAll(RulesText.of(text));
                        } catch (InvalidDocumentException e) {
                            throw RefusedRulesException.invalid(e);
                        }
                    });
        } catch (RefusedRulesException e) {
            throw e.withLinesOf(problemsOf(text));
        }
    }

    private List<DocumentProblem> problemsOf(String text) {
        try {
            RuleSet.parse(text, config.descriptors());
            return List.of();
        } catch (InvalidDocumentException e) {
            return e.problems();
        }
    }

    private Applied putOne(Request request) throws Exception {
        String key = request.http().pathParam("key");
        String name = request.http().pathParam("name");
        ObjectNode rule;
        try {
            rule = RulesText.of(Request.text(request.http(), Request.MAX_BODY_BYTES))
                    .json();
        } catch (InvalidDocumentException e) {
            throw RefusedRulesException.invalid(e);
        }
        return changeWithoutLines(request, List.of("set " + key + "." + name), newest -> {
            RulesText rules = textOf(newest);
            requireNew(request, rules.has(key, name), key + "." + name + " already exists");
            return rules.with(key, name, rule);
        });
    }

    private Applied deleteOne(Request request) throws Exception {
        String key = request.http().pathParam("key");
        String name = request.http().pathParam("name");
        return changeWithoutLines(request, List.of("delete " + key + "." + name), newest -> {
            RulesText rules = textOf(newest);
            if (!rules.has(key, name)) {
                throw new HttpStatusException(404, "there is no rule " + key + "." + name);
            }
            return rules.without(key, name);
        });
    }

    private Applied patch(Request request) throws Exception {
        RulesPatch patch = RulesPatch.of(request.body(JsonNode.class));
        return changeWithoutLines(request, patch.descriptions(), newest -> patch.applyTo(textOf(newest)));
    }

    private Applied changeWithoutLines(Request request, List<String> descriptions, Edit edit) throws Exception {
        try {
            return change(request, descriptions, /* mayRemove= */ true, edit);
        } catch (RefusedRulesException e) {
            throw e.withoutLines();
        }
    }

    /**
     * @param descriptions the changes, each for its own line of the audit log, which shortens long texts
     * @param mayRemove whether the client knows which stored rules the new text lacks
     */
    private Applied change(Request request, List<String> descriptions, boolean mayRemove, Edit edit) throws Exception {
        boolean isDryRun = isDryRun(request);
        if (config.rulesFile().isPresent() && !isDryRun) {
            throw new HttpStatusException(
                    ErrorCode.RULES_READ_ONLY,
                    "the file " + config.rulesFile().get() + " owns the rules (rules.file); edit that file");
        }
        Applied applied =
                changes.call(request.caller().owner(), () -> store(request, descriptions, mayRemove, edit, isDryRun));
        request.http().header("ETag", "\"" + applied.version() + "\"");
        if (isDryRun) {
            return applied;
        }
        try {
            List<Follower> pending = monitor.await(applied.version(), APPLY_TIMEOUT);
            return new Applied(
                    applied.version(),
                    applied.changed(),
                    applied.replaced(),
                    applied.discarded(),
                    applied.problems(),
                    pending);
        } catch (KafkaException e) {
            throw new HttpStatusException(503, "version " + applied.version() + " is stored, but: " + e.getMessage());
        }
    }

    private Applied store(Request request, List<String> descriptions, boolean mayRemove, Edit edit, boolean isDryRun)
            throws RefusedRulesException, WorldUnavailableException, InterruptedException {
        String user = request.caller().owner();
        boolean mayDiscard = request.flag("discard");
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            RulesVersion base = store.newest();
            requireMatch(request, base);
            String text = edit.apply(base);
            RulesText parsed = validate(text, base);
            if (!mayRemove) {
                refuseRemovals(base, parsed);
            }
            List<DocumentProblem> losses = DiscardedData.of(
                    store.versions().stream().map(RulesVersion::text).toList(),
                    text,
                    () -> monitor.status(base).webhooks());
            if (!losses.isEmpty() && !mayDiscard) {
                throw new RefusedRulesException(ErrorCode.DISCARDS_DATA, losses);
            }
            Optional<RulesVersion> stored = isDryRun ? Optional.of(base) : store.compareAndSet(base, text, user);
            if (stored.isPresent()) {
                if (!stored.get().equals(base)) {
                    for (String description : descriptions) {
                        audit.rulesChanged(
                                user, request.http().ip(), stored.get().number(), description);
                    }
                }
                Version replaced = base.number() == 0 ? null : Version.of(base);
                List<RuleProblem> problems = CoveredRules.in(parsed.json());
                List<String> discarded =
                        losses.stream().map(DocumentProblem::reason).toList();
                return new Applied(
                        stored.get().number(), !text.equals(base.text()), replaced, discarded, problems, List.of());
            }
        }
        throw new HttpStatusException(409, "other changes of the rules have come first too often; try again");
    }

    private RulesText validate(String text, RulesVersion base) throws RefusedRulesException, WorldUnavailableException {
        try {
            List<RuleNeighborhood> wanted =
                    RuleSet.parse(text, config.descriptors()).neighborhoods();
            RulesText parsed = RulesText.of(text);
            Optional<RuleProblem> costly =
                    wanted.isEmpty() ? Optional.empty() : costs.check(neighborhoodsOf(base), wanted);
            if (costly.isPresent()) {
                int line = parsed.lineOf(costly.get().key(), costly.get().name());
                throw new RefusedRulesException(
                        ErrorCode.RULES_TOO_COSTLY,
                        List.of(new DocumentProblem(line, "", costly.get().toString())));
            }
            return parsed;
        } catch (InvalidDocumentException e) {
            throw RefusedRulesException.invalid(e);
        }
    }

    private static void refuseRemovals(RulesVersion base, RulesText text) throws RefusedRulesException {
        List<String> removed;
        try {
            removed = RulesText.of(base.text()).missingFrom(text);
        } catch (InvalidDocumentException e) {
            // No stored version may prevent its own replacement.
            return;
        }
        if (!removed.isEmpty()) {
            throw new RefusedRulesException(
                    ErrorCode.REMOVES_RULES,
                    removed.stream()
                            .map(rule -> new DocumentProblem(null, rule, rule))
                            .toList());
        }
    }

    private List<RuleNeighborhood> neighborhoodsOf(RulesVersion version) {
        try {
            return RuleSet.parse(version.text(), config.descriptors()).neighborhoods();
        } catch (InvalidDocumentException | RuntimeException e) {
            // No stored version may prevent its own replacement.
            return List.of();
        }
    }

    private static RulesText textOf(RulesVersion version) {
        try {
            return RulesText.of(version.text());
        } catch (InvalidDocumentException e) {
            throw new HttpStatusException(
                    409,
                    "version " + version.number() + " of the rules is malformed; get it as YAML, and replace it: "
                            + e.problems().get(0));
        }
    }

    private static boolean isDryRun(Request request) {
        String value = request.parameters().getOrDefault("dryRun", "false");
        if (!value.equals("true") && !value.equals("false")) {
            throw new HttpStatusException(400, "dryRun: is '" + value + "', expected true or false");
        }
        return value.equals("true");
    }

    private static String tagOf(RulesVersion version) {
        return "\"" + version.number() + "\"";
    }

    /** Weak tags match too, because a proxy that compresses a response marks its tag as weak. */
    private static void requireMatch(Request request, RulesVersion newest) {
        String expected = request.http().header("If-Match");
        if (expected != null
                && Stream.of(expected.split(",", -1))
                        .map(tag -> tag.strip().replaceFirst("^W/", ""))
                        .noneMatch(tag -> tag.equals(tagOf(newest)) || (tag.equals("*") && newest.number() > 0))) {
            String author = newest.user().isEmpty() ? "" : ", which " + newest.user() + " has stored";
            throw new HttpStatusException(
                    412, "the rules have been changed meanwhile, and are now at version " + newest.number() + author);
        }
    }

    private static void requireNew(Request request, boolean exists, String otherwise) {
        String header = request.http().header("If-None-Match");
        if (header != null && !header.strip().equals("*")) {
            throw new HttpStatusException(400, "If-None-Match: expected *");
        }
        if (header != null && exists) {
            throw new HttpStatusException(412, otherwise);
        }
    }

    @Override
    public void close() {
        try (store) {
            monitor.close();
        }
    }
}
