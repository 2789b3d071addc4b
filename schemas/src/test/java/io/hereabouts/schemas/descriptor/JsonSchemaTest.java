package io.hereabouts.schemas.descriptor;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import java.io.InputStream;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the published JSON Schema with the parser. The schema must accept everything that the parser accepts. Only
 * the parser checks the rules that a schema cannot express: indexes of earlier stages, size in bytes, depth and
 * geometry.
 */
class JsonSchemaTest {

    private final ObjectMapper json = JsonMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .build();
    private final DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
    private final Schema schema = load();

    static Stream<String> good() {
        return Descriptors.good();
    }

    static Stream<BadDescriptor> bad() {
        return BadDescriptor.all();
    }

    @ParameterizedTest
    @MethodSource("good")
    void shouldAcceptWhatTheParserAccepts(String text) {
        assertThat(schema.validate(json.readTree(text))).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("bad")
    void shouldRefuseWhatASchemaCanRefuse(BadDescriptor bad) {
        JsonNode node;
        try {
            node = json.readTree(bad.json());
        } catch (JacksonException e) {
            assertThat(bad.schema()).as("no JSON, so nothing for a schema").isFalse();
            return;
        }
        assertThat(schema.validate(node).isEmpty()).as(bad.json()).isEqualTo(!bad.schema());
    }

    @Test
    void shouldAgreeWithTheParserOnRandomDescriptors() {
        SplittableRandom random = new SplittableRandom(41);
        int taken = 0;
        for (int i = 0; i < 2_000; i++) {
            String text = RandomDescriptors.next(random);
            boolean parses = parses(text);
            assertThat(schema.validate(json.readTree(text)).isEmpty()).as(text).isEqualTo(parses);
            taken += parses ? 1 : 0;
        }
        assertThat(taken).as("both answers must occur").isBetween(400, 1_600);
    }

    @Test
    void shouldHaveTheDefaultLimits() {
        JsonNode root = schema.getSchemaNode();
        assertThat(root.at("/properties/stages/maxItems").asInt()).isEqualTo(DescriptorLimits.DEFAULT.maxStages());
        assertThat(root.at("/$defs/stage/properties/references/maxItems").asInt())
                .isEqualTo(DescriptorLimits.DEFAULT.maxReferences());
        assertThat(root.at("/$defs/stage/properties/categories/maxItems").asInt())
                .isEqualTo(DescriptorLimits.DEFAULT.maxCategories());
    }

    private boolean parses(String text) {
        try {
            parser.parse(text);
            return true;
        } catch (InvalidDescriptorException e) {
            return false;
        }
    }

    private static Schema load() {
        InputStream in = Objects.requireNonNull(DescriptorParser.class.getResourceAsStream("neighborhood.schema.json"));
        return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                .getSchema(in);
    }
}
