package io.hereabouts.console.ogc;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.hereabouts.model.entity.PhysicalEntity;
import java.time.Instant;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FlatStateTest {

    private final ObjectNode feature = JsonNodeFactory.instance.objectNode().put("id", "room/a");
    private final ArrayNode payloads = feature.putObject("properties").putArray("payloads");

    @Test
    void shouldFlattenObjectsAndLoseNoDigits() {
        add("t", 0, "{'engine':{'rpm':900},'on':true,'tags':[1,'x'],'none':null,'serial':9007199254740993}");

        assertThat(row())
                .isEqualTo("{engine.rpm=900.0, on=true, serial='9007199254740993', tags='[1,\\'x\\']', topics='t'}");
    }

    @Test
    void shouldNameAPlainValueAfterTheTopicLevelThatIsNoId() {
        add("home/co2/a", 0, "412");
        add("home/a/door/17", 0, "'open'");
        add("room/a", 0, "1");

        assertThat(row()).startsWith("{co2=412.0, door='open', topics=").endsWith(", value=1.0}");
    }

    @Test
    void shouldPreferTheNewestOfSeveralTopicsAndKeepTheOthers() {
        add("a/temperature", 2, "{'value':21}");
        add("a/humidity", 1, "{'value':60}");

        assertThat(row())
                .startsWith("{humidity.value=60.0, temperature.value=21.0, ")
                .endsWith(", value=21.0}");
    }

    @Test
    void shouldKeepPayloadsFromReplacingTheValuesOfTheTracker() {
        add("t", 0, "{'id':1,'lastheard':2,'accuracy':3,'payload':{'accuracy':4}}");

        assertThat(row())
                .isEqualTo("{payload.accuracy=4.0, payload.id=1.0, payload.lastheard=2.0,"
                        + " payload.payload.accuracy=3.0, topics='t'}");
    }

    @Test
    void shouldKeepPayloadsOutOfTheColumnsOfAGeoPackage() {
        add("t", 0, "{'FID':'a','geom':'b'}");

        assertThat(row()).isEqualTo("{payload.FID='a', payload.geom='b', topics='t'}");
    }

    @Test
    void shouldWriteAFieldOfSeveralTypesAsText() {
        add("t", 0, "{'speed':57}");
        Map<String, JsonNode> number = FlatState.of(feature);
        payloads.removeAll();
        add("t", 0, "{'speed':'unknown'}");

        Fields fields = new Fields(
                Map.of(),
                Stream.of(number, FlatState.of(feature))
                        .map(row -> new FeatureCollection.Item(
                                "a", PhysicalEntity.NO_GEOMETRY, OptionalLong.empty(), () -> row)));

        assertThat(fields.write(number, false).path("speed").textValue()).isEqualTo("57.0");
    }

    @Test
    void shouldNotShowAValueThatANewerPayloadHasSetToNull() {
        add("route/2", 2, "{'stop':null}");
        add("depot", 1, "{'stop':'Zoo'}");

        assertThat(row()).startsWith("{depot.stop='Zoo', topics=").doesNotContain(" stop=");
    }

    @Test
    void shouldNotRepeatALongTopicNameInEachColumn() {
        String fields =
                IntStream.range(0, 580).mapToObj(i -> "'" + i + "':1").collect(Collectors.joining(",", "{", "}"));
        add("a".repeat(65_000), 0, fields);
        add("b".repeat(65_000), 1, fields);

        assertThat(row().length()).isLessThan(300_000);
    }

    @Test
    void shouldKeepTheFieldsOfOthersInTheSchemaHoweverManyOneDeviceHas() {
        // The flood comes both before and after the van, and is larger than the number of names that are counted.
        Stream<Map<String, JsonNode>> rows = IntStream.range(0, 21)
                .mapToObj(device -> device == 10
                        ? Map.<String, JsonNode>of("speed", DoubleNode.valueOf(57))
                        : IntStream.range(0, 2_000)
                                .boxed()
                                .collect(Collectors.toMap(i -> "a" + device + "." + i, i -> DoubleNode.valueOf(i))));

        JsonNode columns = new Fields(
                        Map.of(),
                        rows.map(row -> new FeatureCollection.Item(
                                "a", PhysicalEntity.NO_GEOMETRY, OptionalLong.empty(), () -> row)))
                .schema()
                .at("/properties/properties/properties");

        assertThat(columns.at("/speed/type").asText()).isEqualTo("number");
        assertThat(columns.size()).isEqualTo(1_900);
    }

    private void add(String topic, int second, String json) {
        payloads.addObject()
                .put("topic", topic)
                .put("time", Instant.ofEpochSecond(second).toString())
                .putRawValue("payload", new RawValue(json.replace('\'', '"')));
    }

    private String row() {
        return new TreeMap<>(FlatState.of(feature)).toString().replace('"', '\'');
    }
}
