package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import com.google.transit.realtime.GtfsRealtime;
import io.hereabouts.runtime.settings.StrictObject;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decodes one type of Protocol Buffers message into JSON. Fields keep the names of the {@code .proto} file. All
 * integers become numbers, an enum value becomes its name, and bytes become Base64. A field of proto3 that is absent
 * has its default value, because a sender omits a 0. Immutable.
 */
final class ProtobufFormat implements PayloadFormat {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final int MAX_DESCRIPTOR_BYTES = 128 << 10;
    private static final int MAX_NAMES_LISTED = 20;

    /** The memory of a decoded message apart from its fields, counted in values. */
    private static final int VALUES_PER_MESSAGE = 8;

    private final Descriptor type;
    private final int maxTokens;

    ProtobufFormat(Descriptor type, int maxTokens) {
        this.maxTokens = maxTokens;
        this.type = type;
    }

    static PayloadFormat gtfsRealtime(int maxTokens) {
        return new ProtobufFormat(GtfsRealtime.FeedMessage.getDescriptor(), maxTokens);
    }

    /** Parses the keys {@code descriptor} and {@code message}. Problems are recorded in {@code written}. */
    static Optional<PayloadFormat> read(StrictObject written, int maxTokens) {
        written.require("descriptor", "message");
        Optional<PayloadFormat> format = written.parsed("descriptor", ProtobufFormat::typesOf)
                .flatMap(types -> written.parsed("message", name -> new ProtobufFormat(find(types, name), maxTokens)));
        written.refuseUnknownKeys();
        return format;
    }

    /** Returns the message types of a FileDescriptorSet in Base64, by their full names. */
    private static Map<String, Descriptor> typesOf(String base64) {
        Map<String, FileDescriptor> files = new HashMap<>();
        Map<String, Descriptor> types = new TreeMap<>();
        try {
            byte[] bytes = Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
            if (bytes.length > MAX_DESCRIPTOR_BYTES) {
                throw new IOException("it has " + bytes.length + " bytes, the limit is " + MAX_DESCRIPTOR_BYTES);
            }
            // protoc lists each file after the files that it imports.
            for (FileDescriptorProto written :
                    FileDescriptorSet.parseFrom(bytes).getFileList()) {
                List<FileDescriptor> imports = new ArrayList<>();
                for (String name : written.getDependencyList()) {
                    imports.add(Optional.ofNullable(files.get(name))
                            .orElseThrow(() -> new IOException("the import " + name + " is missing")));
                }
                FileDescriptor file = FileDescriptor.buildFrom(written, imports.toArray(FileDescriptor[]::new));
                files.put(file.getName(), file);
                file.getMessageTypes().forEach(type -> addWithNested(type, types));
            }
        } catch (IOException | DescriptorValidationException | RuntimeException e) {
            // The library reports some inconsistent descriptors with unchecked exceptions.
            throw new IllegalArgumentException(
                    "expected the output of 'protoc --include_imports -o' in Base64: " + e.getMessage(), e);
        }
        return types;
    }

    private static void addWithNested(Descriptor type, Map<String, Descriptor> types) {
        types.put(type.getFullName(), type);
        type.getNestedTypes().forEach(nested -> addWithNested(nested, types));
    }

    private static Descriptor find(Map<String, Descriptor> types, String name) {
        return Optional.ofNullable(types.get(name))
                .orElseThrow(
                        () -> new IllegalArgumentException("expected the full name of a message in the descriptor: "
                                + types.keySet().stream()
                                        .limit(MAX_NAMES_LISTED)
                                        .toList()));
    }

    @Override
    public JsonNode decode(byte[] payload) throws MissingValueException {
        try {
            countValues(CodedInputStream.newInstance(payload), type, 1);
            // The library would copy the unknown fields of a message each time that message occurs again.
            var parser = DiscardUnknownFieldsParser.wrap(
                    DynamicMessage.getDefaultInstance(type).getParserForType());
            Message message = parser.parsePartialFrom(payload);
            // Some texts are valid as unknown fields, and must not pass for a message whose lists are empty.
            if (message.getAllFields().isEmpty() && !message.isInitialized()) {
                throw new IOException("it has none of the fields of that type");
            }
            return PayloadFormat.withNullForNan(object(message));
        } catch (IOException e) {
            throw new MissingValueException("the payload is not a " + type.getFullName() + ": " + e.getMessage());
        }
    }

    /**
     * Counts the values of a message without decoding it, and throws if they exceed a limit. The library has no such
     * limit, although two bytes can stand for a message with hundreds of fields.
     */
    private long countValues(CodedInputStream input, Descriptor type, int depth)
            throws IOException, MissingValueException {
        long values = (long) VALUES_PER_MESSAGE + type.getFields().size();
        for (int tag = input.readTag(); tag != 0 && depth <= MAX_DEPTH && values <= maxTokens; tag = input.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                throw new IOException("groups are not supported");
            } else if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED
                    && field != null
                    && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                int outerLimit = input.pushLimit(input.readRawVarint32());
                values += countValues(input, field.getMessageType(), depth + 1);
                input.popLimit(outerLimit);
            } else {
                int before = input.getTotalBytesRead();
                input.skipField(tag);
                values += field != null && field.isPackable() ? input.getTotalBytesRead() - before : 1;
            }
        }
        if (depth > MAX_DEPTH || values > maxTokens) {
            throw PayloadFormat.tooLarge(maxTokens);
        }
        return values;
    }

    private static JsonNode object(Message message) {
        ObjectNode object = NODES.objectNode();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.isMapField()) {
                ObjectNode map = object.putObject(field.getName());
                for (Object element : (List<?>) message.getField(field)) {
                    JsonNode entry = object((Message) element);
                    map.set(entry.path("key").asText(), entry.get("value"));
                }
            } else if (field.isRepeated()) {
                ArrayNode array = object.putArray(field.getName());
                ((List<?>) message.getField(field)).forEach(element -> array.add(value(field, element)));
            } else if (!field.hasPresence() || message.hasField(field)) {
                object.set(field.getName(), value(field, message.getField(field)));
            }
        }
        return object;
    }

    private static JsonNode value(FieldDescriptor field, Object value) {
        return switch (field.getType()) {
            case MESSAGE, GROUP -> object((Message) value);
            case ENUM -> NODES.textNode(((EnumValueDescriptor) value).getName());
            case STRING -> NODES.textNode((String) value);
            case BYTES -> NODES.binaryNode(((ByteString) value).toByteArray());
            case BOOL -> NODES.booleanNode((Boolean) value);
            case DOUBLE -> NODES.numberNode((Double) value);
            // Widening would turn the float 52.1 into 52.099998474121094.
            case FLOAT -> NODES.numberNode(Double.parseDouble(value.toString()));
            case UINT32, FIXED32 -> NODES.numberNode(Integer.toUnsignedLong((Integer) value));
            case UINT64, FIXED64 -> NODES.numberNode(new BigInteger(Long.toUnsignedString((Long) value)));
            default -> NODES.numberNode(((Number) value).longValue());
        };
    }
}
