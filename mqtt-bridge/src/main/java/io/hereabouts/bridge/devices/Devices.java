package io.hereabouts.bridge.devices;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.publish.RetainedScope;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.rules.EventTopics;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.rules.device.ZoneErrors;
import io.hereabouts.rules.store.RulesFile;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Keys;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** Provides the publish rules and the named subscriptions that an edge uses at the moment. Thread-safe. */
public final class Devices {

    private final Optional<RulesFollower> stored;
    private final Optional<WatchedFile<RuleSet>> file;

    private final RuleProblems problems = new RuleProblems(InstantSource.system());
    private final ZoneErrors zoneErrors = new ZoneErrors(problems::noteTooManyClocks);
    private final UnrecognizedMessages unrecognized;

    private Devices(Optional<RulesFollower> stored, Optional<WatchedFile<RuleSet>> file, InstantSource clock) {
        this.stored = stored;
        this.file = file;
        this.unrecognized = new UnrecognizedMessages(
                this::current, clock, ThreadLocalRandom.current().nextLong());
        onChange(problems::clear);
        onChange(unrecognized::rulesChanged);
    }

    /**
     * Follows the rules that are stored in Kafka. The edge of {@code hereabouts up} also copies {@code rules.file} to
     * Kafka whenever the file changes.
     *
     * @throws IllegalStateException if {@code rules.file} is invalid; the message lists all problems
     */
    public static Devices stored(EdgeLifecycle lifecycle, EdgeConfig config, EdgeMetrics metrics) {
        Optional<WatchedFile<RuleSet>> file = RulesFile.of(config.settings(), config.descriptors())
                .map(source -> lifecycle.own(source.copyTo(config.kafka(), config.topics(), outcome -> {
                    // An applied change is counted when it comes back from Kafka.
                    if (outcome.equals("refused")) {
                        metrics.devicesReload(outcome);
                    }
                })));
        RulesFollower follower = lifecycle.own(new RulesFollower(
                config.kafka(),
                config.clientId("rules"),
                config.topics(),
                config.descriptors(),
                metrics::devicesReload));
        lifecycle.health().watch(follower);
        return new Devices(Optional.of(follower), file, lifecycle.loop().clock());
    }

    /**
     * Follows {@code rules.file}, for an edge without Kafka. Without that setting, there are no rules.
     *
     * @throws IllegalStateException if the file is invalid; the message lists all problems
     */
    public static Devices ofFile(EdgeLifecycle lifecycle, EdgeConfig config, EdgeMetrics metrics) {
        return new Devices(
                Optional.empty(),
                RulesFile.of(config.settings(), config.descriptors())
                        .map(source -> lifecycle.own(source.watch(metrics::devicesReload))),
                lifecycle.loop().clock());
    }

    public DeviceRules current() {
        if (stored.isPresent()) {
            return stored.get().current().rules().devices();
        }
        return file.isPresent() ? file.get().content().devices() : DeviceRules.NONE;
    }

    /** Returns false on a field edge, whose computer may have started without knowing the time. */
    public boolean hasReliableClock() {
        return stored.isPresent();
    }

    public RuleProblems problems() {
        return problems;
    }

    public ZoneErrors zoneErrors() {
        return zoneErrors;
    }

    public UnrecognizedMessages unrecognized() {
        return unrecognized;
    }

    /** Returns the topic names of the trackers' events. Empty on a field edge, which does not know their rules. */
    public Optional<EventTopics> eventTopics() {
        return stored.map(follower -> new EventTopics(follower.current().rules()));
    }

    /** Returns the number of the stored version in use, or 0 if there is none. */
    public long version() {
        return stored.map(follower -> follower.current().version().number()).orElse(0L);
    }

    /** Returns the reason why the edge has refused newer rules, or empty if it has refused none. */
    public Optional<String> refusal() {
        return file.flatMap(WatchedFile::refusal)
                .map(why -> RulesFile.SETTING + " is refused: " + why)
                .or(() -> stored.flatMap(follower -> follower.current().refusal()));
    }

    /** Adds a listener that is called after the rules may have changed. The listener does not run on the edge loop. */
    public void onChange(Runnable listener) {
        stored.ifPresentOrElse(
                follower -> follower.onChange(listener), () -> file.ifPresent(watched -> watched.onChange(listener)));
    }

    /**
     * Returns the scope of a will with RETAIN. A stored will does not say where its entity came from, so the entity
     * counts as that of a rule if a current rule gives the topic name an entity. Does not read the payload.
     */
    public RetainedScope scopeOf(ClientWill will) {
        Publication message = will.publication();
        PublishRule.Match rule = current()
                .match(new DeviceMessage(
                        message.getTopic(),
                        message.getPayload().asReadOnlyBuffer(),
                        message.getPublisher(),
                        Objects.requireNonNullElse(will.user(), ""),
                        message.getEventTime()));
        boolean hasEntity = Keys.isEntity(will.key());
        boolean isNamed = hasEntity && (rule == null || !rule.isAboutEntity());
        return RetainedScope.of(isNamed, hasEntity, !message.getPayload().hasRemaining(), rule);
    }
}
