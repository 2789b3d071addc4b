package io.hereabouts.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.ApiDefinition;
import io.hereabouts.console.ogc.OgcApi;
import io.hereabouts.runtime.http.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that every operation in the OpenAPI documents follows the conventions of docs/reference/http-api.md. The system
 * tests validate real responses against these documents.
 */
class ApiConventionsTest {

    /** The operations whose answer contains an array of objects, but is one bounded document and not a list. */
    private static final Set<String> DOCUMENTS = Set.of(
            "getWorld",
            "previewUpload",
            "importUpload",
            "resolveNeighborhood",
            "getRules",
            "putRules",
            "patchRules",
            "putRule",
            "deleteRule",
            "getRulesStatus",
            "explain");

    private record Operation(JsonNode document, JsonNode path, JsonNode definition) {

        String id() {
            return definition.path("operationId").asText();
        }

        Stream<String> parameters() {
            return Stream.of(path, definition)
                    .flatMap(each -> each.path("parameters").valueStream())
                    .map(each -> resolve(each).path("name").asText());
        }

        JsonNode schema(String status) {
            return resolve(resolve(definition.path("responses").path(status)).at("/content/application~1json/schema"));
        }

        boolean returnsArrayOfObjects() {
            return Stream.concat(
                            Stream.of(schema("200")),
                            schema("200").path("properties").valueStream())
                    .anyMatch(each -> resolve(resolve(each).path("items"))
                            .path("type")
                            .asText()
                            .equals("object"));
        }

        JsonNode resolve(JsonNode node) {
            return node.has("$ref")
                    ? document.requiredAt(node.path("$ref").asText().substring(1))
                    : node;
        }

        @Override
        public String toString() {
            return definition.path("summary").asText();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Console.class, OgcApi.class})
    void shouldGiveEveryOperationItsOwnId(Class<?> api) {
        assertThat(operations(api))
                .allMatch(each -> each.id().matches("[a-z][A-Za-z]+"))
                .extracting(Operation::id)
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(classes = {Console.class, OgcApi.class})
    void shouldGiveEveryErrorOneOfTheCodes(Class<?> api) {
        List<String> codes =
                Stream.of(ErrorCode.values()).map(ErrorCode::toString).toList();

        assertThat(operations(api)).allSatisfy(operation -> {
            JsonNode error = operation.schema("default");
            assertThat(error.path("required")).extracting(JsonNode::asText).contains("error", "code");
            assertThat(operation.resolve(error.at("/properties/code")).path("enum"))
                    .extracting(JsonNode::asText)
                    .containsExactlyInAnyOrderElementsOf(codes);
        });
    }

    @Test
    void shouldPageEveryListInTheSameWay() {
        assertThat(operations(Console.class))
                .filteredOn(each -> each.id().startsWith("list")
                        || (each.returnsArrayOfObjects() && !DOCUMENTS.contains(each.id())))
                .isNotEmpty()
                .allSatisfy(list -> {
                    assertThat(list.parameters()).contains("limit", "after").doesNotContain("offset");
                    assertThat(list.schema("200").path("required"))
                            .extracting(JsonNode::asText)
                            .contains("next");
                });
    }

    private static List<Operation> operations(Class<?> api) {
        JsonNode document = new ApiDefinition(api).document();
        return document.required("paths")
                .valueStream()
                .flatMap(path ->
                        path.valueStream().filter(JsonNode::isObject).map(each -> new Operation(document, path, each)))
                .toList();
    }
}
