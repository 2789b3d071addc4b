package io.hereabouts.rules.device;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import java.util.Base64;

/** A message type of proto3 with every kind of field, and messages of that type. */
final class Protos {

    private static final String FILE = """
            name: 'report.proto' package: 'acme' syntax: 'proto3'
            enum_type {name: 'Door' value {name: 'CLOSED' number: 0} value {name: 'OPEN' number: 1}}
            message_type {
              name: 'Report'
              field {name: 'serial_number' number: 1 type: TYPE_UINT64}
              field {name: 'speed' number: 2 type: TYPE_FLOAT}
              field {name: 'door' number: 3 type: TYPE_ENUM type_name: '.acme.Door'}
              field {name: 'raw' number: 4 type: TYPE_BYTES}
              field {name: 'levels' number: 5 type: TYPE_SINT32 label: LABEL_REPEATED}
              field {name: 'parts' number: 6 type: TYPE_MESSAGE type_name: '.acme.Report' label: LABEL_REPEATED}
              field {name: 'tags' number: 7 type: TYPE_MESSAGE type_name: '.acme.Report.TagsEntry' label: LABEL_REPEATED}
              nested_type {
                name: 'TagsEntry' options {map_entry: true}
                field {name: 'key' number: 1 type: TYPE_STRING}
                field {name: 'value' number: 2 type: TYPE_STRING}
              }
            }
            """;

    private Protos() {}

    static byte[] descriptorSet() {
        return FileDescriptorSet.newBuilder().addFile(file()).build().toByteArray();
    }

    /** Returns the key {@code format} for the type {@code acme.Report} in a descriptor set. */
    static String format(byte[] descriptorSet) {
        return "format: {protobuf: {message: acme.Report, descriptor: '%s'}}"
                .formatted(Base64.getEncoder().encodeToString(descriptorSet));
    }

    static byte[] report(String textFormat) {
        try {
            var report = DynamicMessage.newBuilder(
                    FileDescriptor.buildFrom(file(), new FileDescriptor[0]).findMessageTypeByName("Report"));
            TextFormat.merge(textFormat, report);
            return report.build().toByteArray();
        } catch (TextFormat.ParseException | DescriptorValidationException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static FileDescriptorProto file() {
        try {
            return TextFormat.parse(FILE, FileDescriptorProto.class);
        } catch (TextFormat.ParseException e) {
            throw new IllegalStateException(e);
        }
    }
}
