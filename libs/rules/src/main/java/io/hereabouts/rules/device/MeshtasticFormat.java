package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Decodes the Protocol Buffers that a Meshtastic gateway publishes, into the JSON that it could publish before firmware
 * 2.8: {@code from}, {@code id}, {@code timestamp}, {@code type} and {@code payload}. Only the types {@code position}
 * and {@code telemetry} have a payload. A descriptor alone cannot read a packet, because its payload is a byte string
 * whose type depends on a port number. Immutable.
 */
final class MeshtasticFormat implements PayloadFormat {

    private static final int POSITION_PORT = 3;
    private static final int TELEMETRY_PORT = 67;

    /** The fields that are read from each type of message, each with its number, its type and its name in the JSON. */
    private static final Map<String, String> FIELDS = Map.of(
            "ServiceEnvelope", "1 MeshPacket packet",
            "MeshPacket", "1 fixed32 from, 4 Data decoded, 6 fixed32 id, 7 fixed32 rx_time",
            "Data", "1 uint32 portnum, 2 bytes payload",
            "Position", """
                    1 sfixed32 latitude_i, 2 sfixed32 longitude_i, 3 int32 altitude, 4 fixed32 time,
                    7 fixed32 timestamp, 11 uint32 PDOP, 12 uint32 HDOP, 13 uint32 VDOP, 15 uint32 ground_speed,
                    16 uint32 ground_track, 19 uint32 sats_in_view, 23 uint32 precision_bits""",
            "Telemetry", "2 Device device, 3 Environment environment, 4 Air air, 5 Power power",
            "Device", """
                    1 uint32 battery_level, 2 float voltage, 3 float channel_utilization, 4 float air_util_tx,
                    5 uint32 uptime_seconds""",
            "Environment", """
                    1 float temperature, 2 float relative_humidity, 3 float barometric_pressure,
                    4 float gas_resistance, 5 float voltage, 6 float current, 7 uint32 iaq, 8 float distance,
                    9 float lux, 10 float white_lux, 11 float ir_lux, 12 float uv_lux, 13 uint32 wind_direction,
                    14 float wind_speed, 15 float weight, 16 float wind_gust, 17 float wind_lull, 18 float radiation,
                    19 float rainfall_1h, 20 float rainfall_24h, 21 uint32 soil_moisture, 22 float soil_temperature""",
            "Air", """
                    1 uint32 pm10, 2 uint32 pm25, 3 uint32 pm100, 13 uint32 co2, 14 float co2_temperature,
                    15 float co2_humidity, 16 float form_formaldehyde, 17 float form_humidity,
                    18 float form_temperature, 23 float pm_voc_idx, 24 float pm_nox_idx""",
            "Power", """
                    1 float voltage_ch1, 2 float current_ch1, 3 float voltage_ch2, 4 float current_ch2,
                    5 float voltage_ch3, 6 float current_ch3""");

    private static final FileDescriptor TYPES = describe();

    private final int maxTokens;

    MeshtasticFormat(int maxTokens) {
        this.maxTokens = maxTokens;
    }

    private static FileDescriptor describe() {
        var file = FileDescriptorProto.newBuilder().setName("meshtastic").setPackage("meshtastic");
        FIELDS.forEach((name, fields) -> {
            var message = file.addMessageTypeBuilder().setName(name);
            for (String written : fields.split(",", -1)) {
                String[] words = written.strip().split(" ", -1);
                var field = message.addFieldBuilder()
                        .setNumber(Integer.parseInt(words[0]))
                        .setName(words[2]);
                if (FIELDS.containsKey(words[1])) {
                    field.setTypeName(words[1]);
                } else {
                    field.setType(FieldDescriptorProto.Type.valueOf("TYPE_" + words[1].toUpperCase(Locale.ROOT)));
                }
            }
        });
        try {
            return FileDescriptor.buildFrom(file.build(), new FileDescriptor[0]);
        } catch (DescriptorValidationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public JsonNode decode(byte[] payload) throws MissingValueException {
        JsonNode packet = decode("ServiceEnvelope", payload).path("packet");
        if (!packet.has("from")) {
            throw new MissingValueException("the payload has no packet of Meshtastic");
        }
        if (!packet.has("decoded")) {
            throw new MissingValueException("the packet is encrypted; turn off mqtt.encryption_enabled in the gateway");
        }
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("from", packet.path("from").asLong());
        json.put("id", packet.path("id").asLong());
        json.put("timestamp", packet.path("rx_time").asLong());
        byte[] content = packet.at("/decoded/payload") instanceof BinaryNode bytes ? bytes.binaryValue() : new byte[0];
        switch (packet.at("/decoded/portnum").asInt()) {
            case POSITION_PORT -> json.put("type", "position").set("payload", decode("Position", content));
            case TELEMETRY_PORT -> {
                ObjectNode metrics = json.put("type", "telemetry").putObject("payload");
                decode("Telemetry", content).forEach(group -> metrics.setAll((ObjectNode) group));
            }
            default -> json.put("type", "");
        }
        return json;
    }

    private JsonNode decode(String type, byte[] bytes) throws MissingValueException {
        return new ProtobufFormat(Objects.requireNonNull(TYPES.findMessageTypeByName(type)), maxTokens).decode(bytes);
    }
}
