package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.text.Decimals;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Resolves a pack of SenML (RFC 8428 §4.6), in JSON or CBOR. The result is a list with one object for each sensor and
 * time, such as <code>{"senml": {"name": "urn:dev:mac:1", "time": 1709288100, "units": {"door": "/"}}, "door": 1}
 * </code>. A base field applies until a later record replaces it, which an expression cannot compute. Immutable.
 */
record SenmlFormat(PayloadFormat json, PayloadFormat cbor) implements PayloadFormat {

    private static final String ABOUT = "senml";
    private static final int VERSION = 10;

    /** The limit on names and units, because a base name is repeated for each record. */
    private static final int MAX_NAME_LENGTH = 255;

    /** The labels in the order of their numbers in CBOR, which begin at -6. */
    private static final List<String> LABELS =
            List.of("bs", "bv", "bu", "bt", "bn", "bver", "n", "u", "v", "vs", "vb", "s", "t", "ut", "vd");

    private static final int FIRST_LABEL = -6;
    private static final Map<String, String> LABEL_OF_NUMBER = IntStream.range(0, LABELS.size())
            .boxed()
            .collect(Collectors.toUnmodifiableMap(i -> String.valueOf(FIRST_LABEL + i), LABELS::get));
    private static final List<String> BASE_LABELS = List.of("bn", "bt", "bu", "bv", "bs");

    /** The label vlo is the object link of LwM2M. */
    private static final List<String> VALUE_LABELS = List.of("v", "vs", "vb", "vd", "vlo");

    private static final Pattern OUTER_SEPARATORS = Pattern.compile("^/|[:/]$");
    private static final Pattern WORD = Pattern.compile("[A-Za-z].*");
    private static final Map<String, String> FIELD_OF_UNIT =
            Map.of("Cel", "temperature", "%RH", "humidity", "%EL", "battery", "/", "value", "", "value");

    private record Key(String sensor, double time) {}

    @Override
    public JsonNode decode(byte[] payload) throws MissingValueException {
        boolean isCborArray = payload.length > 0 && (payload[0] & 0xE0) == 0x80;
        JsonNode pack = (isCborArray ? cbor : json).decode(payload);
        if (!pack.isArray()) {
            throw invalid("is not a list");
        }
        ArrayNode readings = JsonNodeFactory.instance.arrayNode();
        Map<Key, ObjectNode> byKey = new HashMap<>();
        ObjectNode base = readings.objectNode();
        for (JsonNode written : pack) {
            ObjectNode record = withLabels(written);
            for (String label : BASE_LABELS) {
                if (record.has(label)) {
                    base.set(label, record.get(label));
                }
            }
            if (record.has("s") || VALUE_LABELS.stream().anyMatch(record::has)) {
                add(record, base, byKey, readings);
            }
            if (readings.size() > MappingLimits.MESSAGE.items()) {
                throw invalid("has more than " + MappingLimits.MESSAGE.items() + " sensors and times");
            }
        }
        return readings;
    }

    /** Replaces the numeric labels of CBOR, and refuses a record that RFC 8428 §4.4 forbids to use. */
    private static ObjectNode withLabels(JsonNode written) throws MissingValueException {
        if (!written.isObject()) {
            throw invalid("has a record that is not an object");
        }
        ObjectNode record = JsonNodeFactory.instance.objectNode();
        written.forEachEntry((label, value) -> record.set(LABEL_OF_NUMBER.getOrDefault(label, label), value));
        if (record.path("bver").asDouble() > VERSION
                || record.propertyStream().anyMatch(field -> field.getKey().endsWith("_"))) {
            throw invalid("needs a version above " + VERSION + ", or an extension whose label ends with '_'");
        }
        return record;
    }

    private static void add(ObjectNode record, ObjectNode base, Map<Key, ObjectNode> byKey, ArrayNode readings)
            throws MissingValueException {
        String name = text(record, "n");
        String unit = record.has("u") ? text(record, "u") : text(base, "bu");
        // The last part of a name such as urn:dev:mac:1:door is the field, unless that part is a number or an address.
        int start = Math.max(name.lastIndexOf(':'), name.lastIndexOf('/')) + 1;
        boolean isNamed = WORD.matcher(name.substring(start)).matches();
        String prefix = text(base, "bn") + (isNamed ? name.substring(0, start) : name);
        String sensor = OUTER_SEPARATORS.matcher(prefix).replaceAll("");
        boolean isCoordinate = unit.equals("lon") || unit.equals("lat");
        String field = isNamed && !isCoordinate ? name.substring(start) : FIELD_OF_UNIT.getOrDefault(unit, unit);
        Key key = new Key(sensor, plus(base, "bt", record, "t").asDouble());
        for (String label : VALUE_LABELS) {
            if (record.has(label)) {
                JsonNode value = label.equals("v") ? measured(base, "bv", record, "v") : record.get(label);
                put(key, field, unit, value, byKey, readings);
            }
        }
        if (record.has("s")) {
            put(key, field + "_sum", "", measured(base, "bs", record, "s"), byKey, readings);
        }
    }

    /** Replaces no value. A name with a second unit gets that unit as a suffix, and a second value a new reading. */
    private static void put(
            Key key, String name, String unit, JsonNode value, Map<Key, ObjectNode> byKey, ArrayNode readings) {
        ObjectNode reading = byKey.get(key);
        boolean isTaken = name.equals(ABOUT)
                || (reading != null
                        && reading.has(name)
                        && !reading.path(ABOUT)
                                .path("units")
                                .path(name)
                                .asText()
                                .equals(unit));
        String field = isTaken ? name + "_" + unit : name;
        if (reading == null || reading.has(field)) {
            reading = readings.addObject();
            BigDecimal time = new BigDecimal(Decimals.format(key.time()));
            reading.putObject(ABOUT).put("name", key.sensor()).put("time", time);
            byKey.put(key, reading);
        }
        reading.set(field, value);
        if (!unit.isEmpty()) {
            reading.withObjectProperty(ABOUT).withObjectProperty("units").put(field, unit);
        }
    }

    /** The null of a failed sensor stays, so that the other values of the pack are kept. */
    private static JsonNode measured(ObjectNode base, String baseLabel, ObjectNode record, String label)
            throws MissingValueException {
        return record.path(label).isNull() ? record.path(label) : plus(base, baseLabel, record, label);
    }

    /** Adds in decimal, so that 0.1 and 0.2 give 0.3. Without a base, a value stays exact. */
    private static JsonNode plus(ObjectNode base, String baseLabel, ObjectNode record, String label)
            throws MissingValueException {
        BigDecimal sum = number(base, baseLabel).add(number(record, label));
        return base.has(baseLabel) ? DoubleNode.valueOf(sum.doubleValue()) : record.path(label);
    }

    private static BigDecimal number(ObjectNode record, String label) throws MissingValueException {
        JsonNode value = record.path(label);
        if (!value.isMissingNode() && !(value.isNumber() && Math.abs(value.doubleValue()) < Double.MAX_VALUE / 2)) {
            throw invalid("has a '" + label + "' that is not a finite number");
        }
        return value.isFloat() ? new BigDecimal(value.asText()) : BigDecimal.valueOf(value.doubleValue());
    }

    private static String text(ObjectNode record, String label) throws MissingValueException {
        JsonNode value = record.path(label);
        if (!value.isMissingNode() && !(value.isTextual() && value.asText().length() <= MAX_NAME_LENGTH)) {
            throw invalid("has a '" + label + "' that is not a text of at most " + MAX_NAME_LENGTH + " characters");
        }
        return value.asText();
    }

    private static MissingValueException invalid(String why) {
        return new MissingValueException("the pack of SenML " + why);
    }
}
