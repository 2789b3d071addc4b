package io.hereabouts.rules;

import io.hereabouts.model.text.Sha256;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.rules.webhook.WebhookRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * A valid document of rules. Immutable.
 *
 * @param digest a hash of the document's keys and values, which ignores comments and white space
 */
public record RuleSet(
        String digest,
        DeviceRules devices,
        List<CollectionRule> collections,
        List<SilenceRule> silenceRules,
        List<AggregateRule> aggregates,
        List<AlarmRule> alarms,
        List<WebhookRule> webhooks,
        List<HistoryRule> history) {
    /** The rules of a system that has never been given any. */
    public static final RuleSet NONE =
            new RuleSet("none", DeviceRules.NONE, List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

    /**
     * The maximum number of rules under each key that a tracker reads, because it tests all of them for each message.
     */
    private static final int MAX_EVENT_RULES = 100;

    /**
     * Parses and validates a document in YAML or JSON.
     *
     * @throws InvalidDocumentException with the line and the reason of each error
     */
    public static RuleSet parse(String text, DescriptorLimits limits) throws InvalidDocumentException {
        String yaml = DocumentLimits.checked(text);
        DescriptorParser parser = new DescriptorParser(limits);
        return StrictObject.readYaml(yaml, "keys such as 'publish' or 'collections'", document -> {
            Set<String> collections = document.objectsByName("collections").keySet();
            String digest = Sha256.shortHex(document.json());
            List<CollectionRule> collectionRules =
                    named(document, "collections", (name, entry) -> CollectionRule.read(name, entry, parser));
            Set<String> withFixedGeofences = new HashSet<>(collections);
            collectionRules.stream()
                    .filter(CollectionRule::isMoving)
                    .forEach(rule -> withFixedGeofences.remove(rule.name()));
            List<AlarmRule> alarms =
                    named(document, "alarms", (name, entry) -> AlarmRule.read(name, entry, collections));
            Map<String, List<String>> alarmFields =
                    alarms.stream().collect(Collectors.toUnmodifiableMap(AlarmRule::name, AlarmRule::fields));
            RuleSet rules = new RuleSet(
                    digest,
                    DeviceRules.read(document, limits),
                    collectionRules,
                    named(document, "silence", (name, entry) -> SilenceRule.read(name, entry, parser)),
                    named(
                            document.limitSize("aggregates", AggregateRule.MAX_RULES),
                            "aggregates",
                            (name, entry) -> AggregateRule.read(name, entry, parser, withFixedGeofences)),
                    alarms,
                    named(
                            document.limitSize("webhooks", WebhookRule.MAX_WEBHOOKS),
                            "webhooks",
                            (name, entry) -> WebhookRule.read(name, entry, alarmFields)),
                    named(document.limitSize("history", HistoryRule.MAX_RULES), "history", HistoryRule::read));
            AggregateRule.checkTotalCost(rules.aggregates, document);
            AlarmRule.checkTotalCost(rules.alarms, document);
            HistoryRule.checkOverlaps(rules.history, document);
            document.refuseUnknownKeys();
            return rules;
        });
    }

    /** Returns whether an alarm or an aggregate reads the locations or properties of entities in the world model. */
    public boolean readsWorld() {
        return alarms.stream().anyMatch(AlarmRule::readsWorld)
                || aggregates.stream().anyMatch(rule -> rule.collection() != null || rule.readsProperties());
    }

    /** Returns every neighborhood that a rule selects from the world model, so that its cost can be checked. */
    public List<RuleNeighborhood> neighborhoods() {
        List<RuleNeighborhood> all = new ArrayList<>();
        collections.stream()
                .filter(rule -> !rule.isMoving())
                .forEach(rule -> all.add(new RuleNeighborhood("collections", rule.name(), rule.descriptor())));
        for (SilenceRule rule : silenceRules) {
            Optional.ofNullable(rule.entities())
                    .ifPresent(entities -> all.add(new RuleNeighborhood("silence", rule.name(), entities)));
        }
        for (AggregateRule rule : aggregates) {
            Optional.ofNullable(rule.places())
                    .ifPresent(places -> all.add(
                            new RuleNeighborhood(RuleNeighborhood.AGGREGATES, rule.name(), places, rule.members())));
            collections.stream()
                    .filter(collection -> collection.name().equals(rule.collection()))
                    .forEach(places -> all.add(
                            new RuleNeighborhood(RuleNeighborhood.AGGREGATES, rule.name(), places.descriptor())));
        }
        new TreeMap<>(devices.subscriptions())
                .forEach((name, named) -> named.descriptor()
                        .ifPresent(descriptor ->
                                all.add(new RuleNeighborhood(RuleNeighborhood.SUBSCRIPTIONS, name, descriptor))));
        return all;
    }

    private static <T> List<T> named(
            StrictObject document, String key, BiFunction<String, StrictObject, Optional<T>> reader) {
        return document.limitSize(key, MAX_EVENT_RULES).objectsByName(key).entrySet().stream()
                .flatMap(entry -> reader.apply(entry.getKey(), entry.getValue()).stream())
                .toList();
    }
}
