package io.hereabouts.schemas.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.avro.Publication;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.avro.Schema;
import org.apache.avro.SchemaNormalization;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

class SchemaIdsTest {

    private static final int OLD = SchemaIds.BASE + 100;
    private static final int NEW = SchemaIds.BASE + 101;

    /** Records outlive the release that wrote them, so the schema of an id must never change. */
    @Test
    void shouldNeverChangeTheSchemaOfAnId() {
        Map<Integer, Long> fingerprints = new TreeMap<>();
        SchemaIds.all().forEach((id, schema) -> fingerprints.put(id, SchemaNormalization.parsingFingerprint64(schema)));
        assertThat(fingerprints)
                .as("A schema has changed under an id that is in use. Leave this table as it is: give the schema's new "
                        + "form a new id in SchemaIds.CURRENT, and put its old form under the old id in "
                        + "SchemaIds.RETIRED; see Schema evolution in docs/design/routing.md.")
                .containsExactlyInAnyOrderEntriesOf(Map.ofEntries(
                        Map.entry(1_000_000_001, 7_468_731_550_794_686_456L),
                        Map.entry(1_000_000_002, 92_880_117_417_188_371L),
                        Map.entry(1_000_000_003, 1_642_327_745_921_394_468L),
                        Map.entry(1_000_000_004, 87_989_855_062_577_367L),
                        Map.entry(1_000_000_005, 7_880_541_375_343_791_684L),
                        Map.entry(1_000_000_006, -3_546_931_179_025_968_915L),
                        Map.entry(1_000_000_011, 4_854_664_199_721_915_282L),
                        Map.entry(1_000_000_017, 3_109_716_867_165_383_449L),
                        Map.entry(1_000_000_019, 8_915_534_866_673_903_421L),
                        Map.entry(1_000_000_020, 7_432_931_179_725_202_962L),
                        Map.entry(1_000_000_027, -8_654_224_078_457_927_915L),
                        Map.entry(1_000_000_007, -1_825_930_906_594_848_917L),
                        Map.entry(1_000_000_008, 3_950_848_105_858_447_488L),
                        Map.entry(1_000_000_009, 8_452_076_056_857_663_332L),
                        Map.entry(1_000_000_010, -3_388_615_102_544_473_390L),
                        Map.entry(1_000_000_012, -7_890_609_407_309_836_523L),
                        Map.entry(1_000_000_013, 3_271_901_377_975_428_930L),
                        Map.entry(1_000_000_014, 730_440_436_801_057_588L),
                        Map.entry(1_000_000_015, -3_457_113_378_598_183_345L),
                        Map.entry(1_000_000_016, 8_134_102_856_788_493_076L),
                        Map.entry(1_000_000_018, 1_008_402_945_822_401_448L),
                        Map.entry(1_000_000_021, 5_913_545_158_038_893_596L),
                        Map.entry(1_000_000_022, 97_336_445_078_219_701L),
                        Map.entry(1_000_000_023, -4_206_906_696_214_306_549L),
                        Map.entry(1_000_000_024, 7_736_970_742_347_105_579L),
                        Map.entry(1_000_000_025, -9_106_994_496_989_251_090L),
                        Map.entry(1_000_000_026, 132_593_768_156_502_734L),
                        Map.entry(1_000_000_028, -8_226_201_691_778_583_457L),
                        Map.entry(1_000_000_029, 3_445_670_030_354_926_304L),
                        Map.entry(1_000_000_030, -1_551_607_692_452_557_631L),
                        Map.entry(1_000_000_031, 597_204_641_499_956_010L),
                        Map.entry(1_000_000_032, 4_040_680_070_645_048_538L),
                        Map.entry(1_000_000_033, 3_901_467_124_892_081_068L),
                        Map.entry(1_000_000_034, -3_857_753_790_959_829_670L),
                        Map.entry(1_000_000_035, -4_802_135_765_081_226_009L),
                        Map.entry(1_000_000_050, -5_878_413_382_301_761_590L),
                        Map.entry(1_000_000_051, -5_208_653_120_563_515_101L),
                        Map.entry(1_000_000_052, -7_217_110_685_100_948_461L),
                        Map.entry(1_000_000_053, 7_035_003_603_631_182_232L),
                        Map.entry(1_000_000_054, 904_499_577_080_010_207L),
                        Map.entry(1_000_000_056, -5_606_038_056_062_051_216L),
                        Map.entry(1_000_000_057, -4_047_485_887_854_357_839L),
                        Map.entry(1_000_000_058, 2_449_105_841_825_634_494L),
                        Map.entry(1_000_000_059, -1_312_462_162_227_818_164L),
                        Map.entry(1_000_000_060, 4_757_280_202_544_767_889L),
                        Map.entry(1_000_000_061, -8_104_174_480_389_841_593L),
                        Map.entry(1_000_000_066, -2_334_645_676_247_331_477L),
                        Map.entry(1_000_000_067, -4_668_348_862_072_874_493L),
                        Map.entry(1_000_000_068, 4_084_717_010_348_579_233L),
                        Map.entry(1_000_000_064, -5_678_795_620_129_010_755L),
                        Map.entry(1_000_000_055, -7_060_878_931_649_452_562L),
                        Map.entry(1_000_000_039, 6_605_750_040_826_970_139L),
                        Map.entry(1_000_000_037, 9_181_113_340_589_157_313L)));
    }

    /** {@link Framing} needs this encoder, which Avro omits if a union is not one of null and a single other type. */
    @Test
    void shouldHaveAGeneratedEncoderForEachSchema() throws ReflectiveOperationException {
        for (Schema schema : SchemaIds.all().values()) {
            Class<?> type = Class.forName(schema.getFullName());

            assertThat(type.getMethod("customEncode", Encoder.class).getDeclaringClass())
                    .isEqualTo(type);
        }
    }

    @Test
    void shouldReadWhatARetiredSchemaWrote() throws Exception {
        Schema retired = withoutNullableFields();
        Framing.Codec codec = new Framing.Codec(withRetired(retired));

        Publication read = (Publication) codec.decode(writtenWith(retired));

        assertThat(read).isEqualTo(publication());
        assertThat(Framing.schemaId(codec.encode(read)))
                .as("written with the current schema")
                .isEqualTo(SchemaIds.PUBLICATION);
        assertThat(codec.decode(codec.encode(read))).isEqualTo(read);
    }

    @Test
    void shouldFillInTheDefaultsOfFieldsThatARetiredSchemaLacks() throws Exception {
        Schema retired = withoutFieldsWithDefaults(EdgeLease.getClassSchema());
        Framing.Codec codec = new Framing.Codec(
                new SchemaTable(Map.of(SchemaIds.EDGE_LEASE, EdgeLease.getClassSchema()), Map.of(OLD, retired)));
        GenericData.Record lease = new GenericData.Record(retired);
        lease.put("host", "h");
        lease.put("generation", 1);
        lease.put("ready", 2);

        assertThat(codec.decode(written(OLD, lease))).isEqualTo(new EdgeLease("h", 1, 2, "", "", 0L, "", false));
    }

    @Test
    void shouldTellAnUnknownSchemaFromDamage() {
        assertThatThrownBy(() -> Framing.decode(writtenWith(withoutNullableFields())))
                .isInstanceOf(UnknownSchemaException.class)
                .hasMessageEndingWith("with schema id " + OLD + ", which is not stored");
        assertThatThrownBy(() -> Framing.decode(new byte[] {0, 0, 0, 0, 7}))
                .isExactlyInstanceOf(UndecodableException.class);
    }

    /** In a rolling upgrade, a process reads records from processes that were upgraded before it. */
    @Test
    void shouldLookUpWhatTheNextReleaseWritesOnceAndWriteWhatThisOneDoes() throws Exception {
        Schema next = changed(fields -> fields.addFirst(new Schema.Field("from", Schema.create(Schema.Type.STRING))));
        SchemaTable table = currentOnly();
        List<Integer> lookups = new ArrayList<>();
        table.sources.add(id -> {
            lookups.add(id);
            table.learn(id, SchemaIds.textOf(next));
        });
        Framing.Codec codec = new Framing.Codec(table);
        GenericData.Record written = new GenericData.Record(next);
        Publication expected = publication();
        for (Schema.Field field : Publication.getClassSchema().getFields()) {
            written.put(field.name(), expected.get(field.pos()));
        }
        written.put("from", "there");

        assertThat(List.of(codec.decode(written(NEW, written)), codec.decode(written(NEW, written))))
                .as("the field that it does not know is left out")
                .containsOnly(expected);
        assertThat(lookups).containsExactly(NEW);
        assertThat(Framing.schemaId(codec.encode(expected))).isEqualTo(SchemaIds.PUBLICATION);
    }

    @Test
    void shouldNotLearnASchemaThatAvroCannotResolve() {
        Map<String, String> reasonsByText = Map.of(
                SchemaIds.textOf(changed(List::removeFirst)),
                "READER_FIELD_MISSING_DEFAULT_VALUE topic",
                SchemaIds.textOf(Owner.getClassSchema()),
                "no schema id for io.hereabouts.schemas.avro.Owner",
                "{",
                "cannot resolve");

        reasonsByText.forEach((text, reason) -> {
            SchemaTable table = currentOnly();
            table.learn(NEW, text);
            assertThatThrownBy(() -> table.schemaOf(NEW))
                    .isInstanceOf(UnknownSchemaException.class)
                    .hasMessageContaining(reason);
        });
    }

    @Test
    void shouldNeverReplaceAKnownSchemaByALearnedOne() throws Exception {
        SchemaTable table = currentOnly();

        table.learn(SchemaIds.PUBLICATION, SchemaIds.textOf(withoutNullableFields()));

        assertThat(table.schemaOf(SchemaIds.PUBLICATION)).isSameAs(Publication.getClassSchema());
    }

    @Test
    void shouldConvertOnlyARecordOfTheSameKind() throws Exception {
        byte[] owner = Framing.encode(new Owner("x"));

        assertThat(Framing.convertTo(SchemaIds.OWNER, owner)).isSameAs(owner);
        assertThatThrownBy(() -> PublicationBytes.current(owner)).hasMessage("expected Publication, found Owner");
    }

    @Test
    void shouldRefuseATableThatContradictsItself() {
        Map<Integer, Schema> current = Map.of(OLD, Owner.getClassSchema());

        assertThatThrownBy(() -> new SchemaTable(current, current)).hasMessage("schema id " + OLD + " is used twice");
        assertThatThrownBy(() -> new SchemaTable(current, Map.of(NEW, Publication.getClassSchema())))
                .hasMessageContaining("no schema id for io.hereabouts.schemas.avro.Publication");
        assertThatThrownBy(() -> new SchemaTable(current, Map.of(25, Owner.getClassSchema())))
                .hasMessage("schema id 25, expected BASE + 1 to BASE + 999");
    }

    private static SchemaTable withRetired(Schema retired) {
        return new SchemaTable(Map.of(SchemaIds.PUBLICATION, Publication.getClassSchema()), Map.of(OLD, retired));
    }

    private static SchemaTable currentOnly() {
        return new SchemaTable(Map.of(SchemaIds.PUBLICATION, Publication.getClassSchema()), Map.of());
    }

    private static Schema changed(Consumer<List<Schema.Field>> change) {
        Schema current = Publication.getClassSchema();
        List<Schema.Field> fields = new ArrayList<>();
        current.getFields().forEach(field -> fields.add(new Schema.Field(field, field.schema())));
        change.accept(fields);
        return Schema.createRecord(current.getName(), null, current.getNamespace(), false, fields);
    }

    private static Publication publication() {
        return Publication.newBuilder()
                .setTopic("city/parking")
                .setPublicationId("1f")
                .setPublisher("p")
                .setEdge("e")
                .setQos(1)
                .setRetain(false)
                .setEventTime(42)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(new byte[] {7}))
                .build();
    }

    /** Returns the schema of a publication as it was before the fields with defaults were added. */
    private static Schema withoutNullableFields() {
        return withoutFieldsWithDefaults(Publication.getClassSchema());
    }

    private static Schema withoutFieldsWithDefaults(Schema current) {
        List<Schema.Field> fields = current.getFields().stream()
                .filter(field -> !field.hasDefaultValue() || field.pos() < 3)
                .map(field -> new Schema.Field(field.name(), field.schema()))
                .toList();
        assertThat(fields).hasSizeLessThan(current.getFields().size());
        return Schema.createRecord(current.getName(), null, current.getNamespace(), false, fields);
    }

    private static byte[] writtenWith(Schema schema) throws Exception {
        GenericData.Record record = new GenericData.Record(schema);
        record.put("topic", "city/parking");
        record.put("publicationId", "1f");
        record.put("publisher", "p");
        record.put("edge", "e");
        record.put("qos", 1);
        record.put("retain", false);
        record.put("eventTime", 42L);
        record.put("userProperties", List.of());
        record.put("payload", ByteBuffer.wrap(new byte[] {7}));
        return written(OLD, record);
    }

    private static byte[] written(int id, GenericData.Record record) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(ByteBuffer.allocate(Framing.HEADER_BYTES)
                .put((byte) 0)
                .putInt(id)
                .array());
        BinaryEncoder encoder = EncoderFactory.get().binaryEncoder(out, null);
        new GenericDatumWriter<>(record.getSchema()).write(record, encoder);
        encoder.flush();
        return out.toByteArray();
    }
}
