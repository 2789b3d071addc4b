package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.Utf16;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.text.Template;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Derivation.Problem;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.expression.DeviceExpression;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that publish rules, replays and sources share. {@code entity}, {@code location}, {@code time},
 * {@code geofence} and {@code expires} read the {@link Metadata} of an input. {@code format}, {@code each},
 * {@code fields} and {@code to} decode the input, split it, and make new publications of it. The work and the result
 * for one input are bounded. Immutable and thread-safe.
 */
public final class Mapping {

    public static final int MAX_FIELDS = 128;

    /** The limit on the payload of one derived publication, which must fit into a Kafka record. */
    static final int MAX_PAYLOAD_BYTES = 1 << 20;

    private static final String NO_ENTITY =
            "cannot name an entity, expected WKT, GeoJSON, CIRCLE, ENVELOPE or AROUND (meters)";

    private static final Comparator<Derived> BY_TIME =
            Comparator.comparingLong(one -> one.metadata().time().orElse(Long.MAX_VALUE));

    private final MappingLimits limits;
    private final PayloadFormat format;
    private final @Nullable RuleValue each;
    private final @Nullable DeviceExpression when;
    private final boolean readsKey;
    private final Scope.@Nullable Text to;
    private final Scope.@Nullable Text entity;
    private final boolean isEntityOfTopic;
    private final @Nullable LocationRule location;
    private final @Nullable TimeRule time;
    private final @Nullable TimeRule fixTime;
    private final @Nullable RuleValue messageId;
    private final Scope.@Nullable Text geofence;
    private final @Nullable TimeRule expires;
    private final @Nullable Map<String, RuleValue> fields;

    /** The value of {@code fields} if it is one expression, which gives the whole payload. */
    private final @Nullable RuleValue allFields;

    private final Set<String> payloadKeys;

    /** Parses the keys. Problems are recorded in {@code written}; after a problem, the mapping must not be used. */
    Mapping(StrictObject written, Set<String> variables, List<String> wildcards, MappingLimits limits) {
        this.limits = limits;
        Set<String> all = new HashSet<>(variables);
        all.addAll(List.of("payload", "text"));
        Scope scope = new Scope(all, wildcards);
        this.format = PayloadFormat.read(written, limits);
        this.each = written.parsed("each", scope::value).orElse(null);
        if (written.has("each")) {
            scope.declare("item");
            scope.declare("key");
        }
        this.when = written.parsed("when", scope::condition).orElse(null);
        if (written.has("when") && !written.has("each")) {
            written.problem("when", "selects the items of 'each', which is missing");
        }
        this.to = written.parsed("to", text -> scope.topicTemplate(text, Mapping::topicName))
                .orElse(null);
        this.entity = written.parsed("entity", text -> scope.template(text, Mapping::entityId))
                .orElse(null);
        this.isEntityOfTopic = entity != null
                && scope.readsOnlyWildcards(written.text("entity").orElseThrow());
        Optional<StrictObject> section = written.object("location");
        Optional<TimeRule> ofMessage = readTime(written, scope);
        this.fixTime =
                section.flatMap(keys -> readFixTime(keys, ofMessage, scope)).orElse(null);
        this.time = ofMessage.orElse(fixTime);
        this.messageId = written.parsed("message-id", scope::scalar).orElse(null);
        this.location = section.flatMap(keys -> LocationRule.read(keys, scope)).orElse(null);
        this.geofence = written.isObject("geofence")
                ? written.object("geofence")
                        .flatMap(keys -> GeofenceRule.read(keys, scope, limits))
                        .orElse(null)
                : written.parsed("geofence", text -> geofenceTemplate(text, scope))
                        .orElse(null);
        this.expires = TimeRule.read(written, "expires", scope).orElse(null);
        if (written.has("time")) {
            scope.declare("event_time");
        }
        this.allFields = written.isText("fields")
                ? written.parsed("fields", scope::value).orElse(null)
                : null;
        this.fields = written.isText("fields")
                ? null
                : written.limitSize("fields", MAX_FIELDS)
                        .object("fields")
                        .map(names -> readFields(names, scope))
                        .orElse(null);
        this.payloadKeys = scope.payloadKeys();
        this.readsKey = scope.isRead("key");
        Stream.of("format", "each", "fields")
                .filter(key -> written.has(key) && !written.has("to"))
                .findFirst()
                .ifPresent(key -> written.problem(
                        "to", "is missing; '" + key + "' makes new publications, which need a topic name"));
    }

    /**
     * Parses the mapping of a replay or a source, which requires {@code to}. Problems are recorded in {@code written};
     * after a problem, the mapping must not be used. The caller must refuse unknown keys.
     *
     * @param variables the variables that the inputs have besides {@code payload} and {@code text}
     */
    public static Mapping read(StrictObject written, Set<String> variables) {
        return read(written, variables, MappingLimits.MESSAGE);
    }

    /** Parses a mapping like {@link #read}, for the answers of an HTTP feed, which may have 50,000 items. */
    public static Mapping readForFeed(StrictObject written) {
        if (written.has("time") && written.hasObjectWith("location", "time")) {
            written.problem("time", "is also in 'location', expected only one of the two in the mapping of a feed");
        }
        return read(written, Set.of("arrival"), MappingLimits.FEED);
    }

    private static Mapping read(StrictObject written, Set<String> variables, MappingLimits limits) {
        if (Stream.of("format", "each", "fields").noneMatch(written::has)) {
            written.require("to");
        }
        if (written.has("message-id")) {
            written.problem("message-id", "is only for publish rules");
        }
        return new Mapping(written, variables, List.of(), limits);
    }

    private static Optional<TimeRule> readTime(StrictObject written, Scope scope) {
        if (TimeRule.hasOptions(written) && !written.has("expires")) {
            written.require("time");
        }
        return TimeRule.read(written, "time", scope);
    }

    /** Reads {@code time} inside {@code location}. Unless it has a format of its own, it has that of the message. */
    private static Optional<TimeRule> readFixTime(StrictObject location, Optional<TimeRule> ofMessage, Scope scope) {
        if (TimeRule.hasOptions(location)) {
            return TimeRule.read(location.require("time"), "time", scope);
        }
        return TimeRule.read(location, "time", scope)
                .map(own -> ofMessage
                        .map(other -> new TimeRule(own.value(), other.format(), other.zone()))
                        .orElse(own));
    }

    /** Parses the template. A geofence with placeholders can only be validated when it is published. */
    private static Scope.Text geofenceTemplate(String text, Scope scope) {
        if (text.strip().toUpperCase(Locale.ROOT).startsWith("ENTITY")) {
            throw new IllegalArgumentException(NO_ENTITY);
        }
        boolean isConstant = Template.parse(text).variables().isEmpty();
        return scope.template(text, isConstant ? Mapping::parseGeofence : sample -> {}, value -> value::plainText);
    }

    /**
     * Parses the {@code geofence} of a {@link Metadata}.
     *
     * @throws IllegalArgumentException if the text is invalid, or names an entity
     */
    public static Geofence parseGeofence(String text) {
        Geofence parsed = GeofenceCodec.readSent(text);
        if (parsed instanceof Geofence.OfEntity || parsed instanceof Geofence.AroundEntity) {
            throw new IllegalArgumentException(NO_ENTITY);
        }
        return parsed;
    }

    private static Map<String, RuleValue> readFields(StrictObject written, Scope scope) {
        Map<String, RuleValue> fields = new LinkedHashMap<>();
        for (String name : written.keys()) {
            written.require(name).parsed(name, scope::value).ifPresent(value -> fields.put(name, value));
        }
        return fields;
    }

    /** Returns the top-level keys of the payload that the mapping reads, which in a file are columns. */
    public Set<String> payloadKeys() {
        return payloadKeys;
    }

    /** Returns those of the {@link #payloadKeys} that are a longitude or a latitude in degrees. */
    public List<String> degreeKeys() {
        return location == null ? List.of() : location.degreeKeys();
    }

    /** Returns whether the mapping has {@code to}. */
    boolean derives() {
        return to != null;
    }

    /** Returns a text that changes with the zones in which the times of a message and of its fix are read. */
    String zones() {
        return (time == null ? null : time.zone()) + " " + (fixTime == null ? null : fixTime.zone());
    }

    /** Returns whether a time that is in doubt has been read as UTC only because the mapping has no zone for it. */
    boolean lacksZone(Metadata.ZoneDoubts doubts) {
        TimeRule ofFix = fixTime == null ? time : fixTime;
        return (doubts.ofTime() && time != null && time.zone() == null)
                || (doubts.ofFix() && ofFix != null && ofFix.zone() == null);
    }

    /** Returns whether the mapping reads one time for a message, and another one for its fix. */
    public boolean hasTwoTimes() {
        return fixTime != null && !fixTime.equals(time);
    }

    boolean hasEntity() {
        return entity != null;
    }

    boolean isEntityOfTopic() {
        return isEntityOfTopic;
    }

    /** Returns whether the mapping has {@code each}. */
    public boolean splits() {
        return each != null;
    }

    /** Reads the metadata of a whole input. */
    Metadata metadata(MappingInput input, List<String> levels) {
        return metadata(new Evaluation(input, levels, format, newBudget(), 0));
    }

    private Metadata metadata(Evaluation evaluation) {
        Map<String, String> missing = new LinkedHashMap<>(0);
        EntityId id = null;
        try {
            id = entity == null ? null : entityId(entity.of(evaluation));
        } catch (MissingValueException | IllegalArgumentException e) {
            missing.put("entity", MissingValueException.shortened(e.getMessage()));
        }
        ReportedLocation at = null;
        boolean isRejected = false;
        boolean isInvalid = false;
        try {
            at = location == null ? null : location.locate(evaluation, missing);
        } catch (MissingValueException e) {
            isRejected = e.isRejection();
            isInvalid = e.isInvalid();
            missing.put("location", e.reason());
        }
        OptionalLong millis = OptionalLong.empty();
        evaluation.hasReadPayload = false;
        try {
            millis = time == null ? millis : OptionalLong.of(time.millis(evaluation, id));
        } catch (MissingValueException e) {
            missing.put("time", e.reason());
        }
        boolean isTimeInDoubt = millis.isPresent() && evaluation.isZoneInDoubt;
        evaluation.hasOwnTime = millis.isPresent() && (each == null || !evaluation.hasReadPayload);
        try {
            if (at != null) {
                at = at.dated(
                        fixTime == null || fixTime.equals(time)
                                ? millis
                                : OptionalLong.of(fixTime.millisOfFix(evaluation, id, millis)));
            }
        } catch (MissingValueException e) {
            // With the time of the message, an old fix would pass for a new one.
            at = null;
            isRejected = true;
            missing.put("location", e.reason());
        }
        var doubts =
                new Metadata.ZoneDoubts(isTimeInDoubt, at != null && at.time().isPresent() && evaluation.isZoneInDoubt);
        String fence = null;
        try {
            fence = geofence == null ? null : geofenceText(geofence.of(evaluation));
        } catch (MissingValueException | IllegalArgumentException e) {
            missing.put("geofence", MissingValueException.shortened(e.getMessage()));
        }
        OptionalLong end = OptionalLong.empty();
        try {
            end = expires == null ? end : expires.end(evaluation);
        } catch (MissingValueException e) {
            missing.put("expires", e.reason());
        }
        return new Metadata(id, at, millis, fence, end, isRejected, isInvalid, missing, messageId(evaluation), doubts);
    }

    /** Returns the id of the message and the position of the item, so that equal items of one list remain two. */
    private @Nullable String messageId(Evaluation evaluation) {
        try {
            return messageId == null ? null : messageId.identifier(evaluation) + "/" + evaluation.index;
        } catch (MissingValueException e) {
            return null;
        }
    }

    /** Makes the publications of one input. A bad item does not affect the others. */
    public Derivation derive(MappingInput input) {
        return derive(input, List.of(), 0, limits.items());
    }

    /** Makes the publications of the pages of one input. All pages share the limits on items, bytes and work. */
    public Derivation derive(List<? extends MappingInput> pages) {
        List<Derived> publications = new ArrayList<>();
        List<Problem> problems = new ArrayList<>();
        String areaAsPoint = null;
        long bytes = 0;
        DeviceExpression.Budget budget = newBudget();
        for (MappingInput page : pages) {
            Derivation derived = derive(new Evaluation(page, List.of(), format, budget, 0), limits.items());
            if (pages.size() == 1) {
                return derived;
            }
            publications.addAll(derived.publications());
            problems.addAll(derived.problems());
            areaAsPoint = areaAsPoint == null ? derived.areaAsPoint() : areaAsPoint;
            for (Derived one : derived.publications()) {
                bytes += one.payload().remaining() + one.metadata().geofenceLength();
            }
            if (publications.size() + problems.size() > limits.items() || bytes > limits.totalBytes()) {
                String excess = "a %s may have %d items with %d bytes"
                        .formatted(limits.input(), limits.items(), limits.totalBytes());
                return new Derivation(List.of(), List.of(new Problem(0, "each", excess, 1)));
            }
        }
        publications.sort(BY_TIME);
        return new Derivation(publications, problems, areaAsPoint);
    }

    Derivation derive(MappingInput input, List<String> levels, int addedBytes, int maxItems) {
        return derive(new Evaluation(input, levels, format, newBudget(), addedBytes), maxItems);
    }

    private DeviceExpression.Budget newBudget() {
        return new DeviceExpression.Budget(limits.steps());
    }

    private Derivation derive(Evaluation evaluation, int maxItems) {
        List<Derived> publications = new ArrayList<>();
        List<Problem> problems = new ArrayList<>(0);
        if (each == null) {
            deriveItem(evaluation, null, publications, problems);
        } else {
            deriveItems(evaluation, each, maxItems, publications, problems);
        }
        try {
            evaluation.checkDecoded();
        } catch (MissingValueException e) {
            return new Derivation(List.of(), List.of(new Problem(null, "payload", e.reason(), 1)));
        }
        publications.sort(BY_TIME);
        var all = new Derivation(
                publications, problems, geofence instanceof GeofenceRule ? null : evaluation.areaAsPoint);
        // A feed lists what is the case, so an item that it lists twice is one item.
        return publications.size() < 2 || limits.equals(MappingLimits.FEED)
                ? all
                : all.withDistinctItems(OptionalLong.empty());
    }

    /**
     * Returns whether the payload is an answer of a GTFS Realtime feed that lists only changes. A source must refuse
     * such an answer, because it would remove each item that the answer does not list.
     */
    private boolean isDifferentialFeed(Evaluation evaluation) {
        return limits.equals(MappingLimits.FEED)
                && evaluation.hasReadPayload
                && evaluation.payload().at("/header/incrementality").asText().equals("DIFFERENTIAL");
    }

    private void deriveItems(
            Evaluation evaluation, RuleValue list, int maxItems, List<Derived> publications, List<Problem> problems) {
        JsonNode items;
        try {
            items = list.json(evaluation);
        } catch (MissingValueException e) {
            problems.add(new Problem(null, "each", e.reason(), 1));
            return;
        }
        // A mapping for a list must not mistake an object, such as a server's error message, for its items.
        if (!items.isArray() && !(items.isObject() && readsKey)) {
            String advice = items.isObject() ? "; if the keys of this object are ids, use the variable 'key'" : "";
            problems.add(new Problem(null, "each", list + " is not a list" + advice, 1));
            return;
        }
        if (isDifferentialFeed(evaluation)) {
            problems.add(new Problem(0, "each", "the feed is DIFFERENTIAL, expected FULL_DATASET", items.size()));
            return;
        }
        Iterator<String> keys = items.fieldNames();
        long bytes = 0;
        for (int i = 0; i < items.size(); i++) {
            String excess = exceededLimit(i, maxItems, bytes, evaluation);
            if (excess != null) {
                problems.add(new Problem(i, "each", excess, items.size() - i));
                return;
            }
            evaluation.index = i;
            evaluation.key = keys.hasNext() ? TextNode.valueOf(keys.next()) : MissingNode.getInstance();
            evaluation.item = items.isArray() ? items.get(i) : items.get(evaluation.key.asText());
            bytes += deriveItem(evaluation, i, publications, problems);
        }
    }

    private @Nullable String exceededLimit(int items, int maxItems, long bytes, Evaluation evaluation) {
        if (items == maxItems) {
            return (items == limits.items() ? "a " + limits.input() + " may have " : "this preview has tried only ")
                    + items + " items";
        }
        if (bytes > limits.totalBytes()) {
            return "the publications of one " + limits.input() + " may have " + limits.totalBytes() + " bytes";
        }
        return evaluation.budget.isExhausted() ? evaluation.whyExhausted : null;
    }

    /** Adds the publication of the current item, or else a problem. Returns the bytes that it has produced. */
    private int deriveItem(
            Evaluation evaluation, @Nullable Integer index, List<Derived> publications, List<Problem> problems) {
        TopicName topic;
        String step = "when";
        try {
            if (when != null && !evaluation.evaluate(when).booleanValue()) {
                return 0;
            }
            step = "to";
            topic = topicName(Objects.requireNonNull(to).of(evaluation));
        } catch (MissingValueException | IllegalArgumentException e) {
            String reason = MissingValueException.shortened(e.getMessage());
            problems.add(
                    new Problem(index, step, reason, 1, metadata(evaluation).entity()));
            return 0;
        }
        Metadata metadata = metadata(evaluation);
        // Without its geofence or its end, a publication would reach everybody, or be retained forever.
        for (String key : List.of("entity", "geofence", "expires")) {
            String reason = metadata.missing().get(key);
            if (reason != null) {
                problems.add(new Problem(index, key, reason, 1, metadata.entity()));
                return 0;
            }
        }
        evaluation.time = metadata.time();
        Map<String, String> missingFields = new LinkedHashMap<>(0);
        LimitedBytes payload = new LimitedBytes(MAX_PAYLOAD_BYTES - evaluation.addedBytes);
        JsonNode content = payload(evaluation, missingFields);
        try {
            JsonMappers.PLAIN.writeValue(payload, content);
        } catch (IOException e) {
            problems.add(new Problem(
                    index, "payload", "has more than " + MAX_PAYLOAD_BYTES + " bytes as JSON", 1, metadata.entity()));
            return MAX_PAYLOAD_BYTES;
        }
        if (evaluation.budget.isExhausted()) {
            problems.add(new Problem(index, "payload", DeviceExpression.Budget.EXHAUSTED, 1, metadata.entity()));
            return 0;
        }
        publications.add(new Derived(
                index,
                topic,
                ByteBuffer.wrap(payload.bytes.toByteArray()),
                metadata,
                evaluation.hasOwnTime,
                content.isObject() && content.valueStream().anyMatch(value -> !value.isNull()),
                missingFields));
        return topic.value().length() + payload.bytes.size() + evaluation.addedBytes + metadata.geofenceLength();
    }

    private JsonNode payload(Evaluation evaluation, Map<String, String> missing) {
        if (allFields != null) {
            try {
                return allFields.json(evaluation);
            } catch (MissingValueException e) {
                missing.put("*", e.reason());
                return JsonMappers.PLAIN.createObjectNode();
            }
        }
        if (fields == null) {
            return each == null ? evaluation.payload() : evaluation.item;
        }
        ObjectNode object = JsonMappers.PLAIN.createObjectNode();
        fields.forEach((name, value) -> {
            try {
                object.set(name, value.jsonOrNull(evaluation));
            } catch (MissingValueException e) {
                evaluation.budget.charge(e.reason().length());
                missing.put(name, e.reason());
            }
        });
        return object;
    }

    /**
     * Returns the empty publication that clears what the mapping has retained for a topic name. There is none if the
     * topic name or the entity of the derived publications depends on the payload.
     */
    Derivation clear(MappingInput input, List<String> levels) {
        Evaluation evaluation = new Evaluation(input, levels, format, newBudget(), 0);
        try {
            TopicName topic = topicName(Objects.requireNonNull(to).of(evaluation));
            EntityId id = entity == null ? null : entityId(entity.of(evaluation));
            return new Derivation(
                    List.of(new Derived(
                            null,
                            topic,
                            ByteBuffer.allocate(0),
                            Metadata.of(id),
                            /* hasOwnTime= */ false,
                            /* hasValues= */ false,
                            Map.of())),
                    List.of());
        } catch (MissingValueException | IllegalArgumentException e) {
            return new Derivation(List.of(), List.of());
        }
    }

    private static EntityId entityId(String text) {
        EntityId id = EntityId.of(text);
        requireDeliverable("the entity id", text);
        return id;
    }

    /** Returns the text as the value of a user property. */
    private static String geofenceText(String text) {
        if (text.length() > GeofenceCodec.MAX_BYTES) {
            throw new IllegalArgumentException("has more than " + GeofenceCodec.MAX_BYTES + " bytes");
        }
        String line = DescriptorParser.onOneLine(text);
        requireDeliverable("the geofence", line);
        return line;
    }

    private static TopicName topicName(String text) {
        TopicName name = TopicName.parse(text);
        if (name.isReserved() || text.startsWith(TopicName.NAMED) || text.equals("hereabouts/location")) {
            throw new IllegalArgumentException("the topic name '" + name + "' is reserved");
        }
        requireDeliverable("the topic name", text);
        return name;
    }

    /**
     * Rejects control characters and Unicode noncharacters. Clients may treat them as a protocol error (MQTT 5.0
     * §1.5.4), so an edge would not deliver the publication.
     */
    private static void requireDeliverable(String what, String text) {
        for (int i = 0; i < text.length(); i++) {
            int c = text.codePointAt(i);
            if (Character.isISOControl(c) || Utf16.isNoncharacter(c)) {
                throw new IllegalArgumentException(
                        "%s has the control character or noncharacter U+%04X at index %d".formatted(what, c, i));
            }
        }
    }

    /** Stops the writing of a payload early, because fields can repeat a large value. */
    private static final class LimitedBytes extends OutputStream {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private final int limit;

        LimitedBytes(int limit) {
            this.limit = limit;
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] more, int offset, int length) throws IOException {
            if (bytes.size() + length > limit) {
                throw new IOException("the payload is too large");
            }
            bytes.write(more, offset, length);
        }
    }
}
