package io.hereabouts.runtime.fetch;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one page of an answer says about further pages, in its {@code Link} header fields (RFC 8288) and in the
 * top-level members of a body in JSON. The body is streamed, so it may be larger than the heap.
 */
final class PageHints {

    private static final JsonMapper JSON =
            JsonMappers.untrusted(StreamReadConstraints.defaults()).build();

    /** The target and the parameters of one link in a header field. Both may contain commas. */
    private static final Pattern LINK = Pattern.compile("<([^<>]*+)>((?:[^\",<]++|\"[^\"]*+\"){0,100}+)");

    private static final Pattern NEXT = Pattern.compile("(?i)(^| )next( |$)");
    private static final Pattern PARAMETER = Pattern.compile(";\\s*+([\\w*]++)\\s*+=\\s*+(\"[^\"]*+\"|[^;\\s]*+)");

    private @Nullable String nextLink;
    private boolean isNextLinkInJson;
    private boolean exceedsTransferLimit;
    private boolean isBadRequest;
    private boolean isFromGeoServer;
    private long total = -1;
    private long returned = -1;
    private long items = -1;
    private @Nullable String firstFeature;

    private PageHints() {}

    /** Reads a page. A body that is no JSON says nothing, and the reader of its items reports a malformed one. */
    static PageHints of(List<String> linkFields, InputStream body) throws IOException {
        PageHints hints = new PageHints();
        try (JsonParser json = JSON.createParser(body)) {
            boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
            while (isObject && json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                json.nextToken();
                hints.readMember(name, json);
                json.skipChildren();
            }
        } catch (JsonProcessingException | CharConversionException isNotJson) {
            // Any format can have links in its header fields.
        }
        hints.items = hints.items > 0 ? hints.items : Math.max(hints.items, hints.returned);
        linkFields.forEach(hints::readLinkField);
        return hints;
    }

    private void readMember(String name, JsonParser json) throws IOException {
        switch (name) {
            case "links", "_links" -> readLinks(json);
            case "next", "@odata.nextLink", "@iot.nextLink" -> {
                // A member with such a common name can also be a time or a cursor.
                if (HttpResource.isUrl(json.getText())) {
                    addLink("next", json.getText(), "");
                }
            }
            case "exceededTransferLimit" -> exceedsTransferLimit |= json.currentToken() == JsonToken.VALUE_TRUE;
            case "properties" ->
                exceedsTransferLimit |= members(json, "exceededTransferLimit").containsValue("true");
            case "error" -> isBadRequest = members(json, "code").containsValue("400");
            case "numberMatched", "totalFeatures", "total_count" -> {
                // GeoServer writes "unknown" if it has not counted.
                total = Math.max(total, json.getValueAsLong(-1));
                isFromGeoServer |= name.equals("totalFeatures");
            }
            case "numberReturned" -> returned = json.getValueAsLong(-1);
            default -> countItems(name, json);
        }
    }

    /** Reads the array of OGC API, or the object of JSON:API and HAL, whose keys are the relations. */
    private void readLinks(JsonParser json) throws IOException {
        if (!json.currentToken().isStructStart()) {
            return;
        }
        while (!json.nextToken().isStructEnd()) {
            String key = json.currentToken() == JsonToken.FIELD_NAME ? json.currentName() : "";
            if (json.currentToken() == JsonToken.FIELD_NAME) {
                json.nextToken();
            }
            Map<String, String> link = json.currentToken() == JsonToken.VALUE_STRING
                    ? Map.of("href", json.getText())
                    : members(json, "rel", "href", "type");
            addLink(link.getOrDefault("rel", key), link.getOrDefault("href", ""), link.getOrDefault("type", ""));
        }
    }

    private void readLinkField(String field) {
        for (Matcher link = LINK.matcher(field); link.find(); ) {
            addLink(parameter(link.group(2), "rel"), link.group(1), parameter(link.group(2), "type"));
        }
    }

    private static String parameter(String parameters, String name) {
        return PARAMETER
                .matcher(parameters)
                .results()
                .filter(found -> found.group(1).equalsIgnoreCase(name))
                .map(found -> found.group(2).replace("\"", ""))
                .findFirst()
                .orElse("");
    }

    /** A server can offer the next page in several formats. The first link to JSON wins, or else the first link. */
    private void addLink(String relations, String target, String type) {
        boolean isJson = type.isEmpty() || type.contains("json");
        if (NEXT.matcher(relations).find()
                && !target.isBlank()
                && (nextLink == null || (isJson && !isNextLinkInJson))) {
            nextLink = target.strip();
            isNextLinkInJson = isJson;
        }
    }

    /** Skips the current value. If it is an object, returns those of the named members that have a scalar value. */
    private static Map<String, String> members(JsonParser json, String... names) throws IOException {
        Map<String, String> members = new HashMap<>();
        boolean isObject = json.currentToken() == JsonToken.START_OBJECT;
        while (isObject && json.nextToken() == JsonToken.FIELD_NAME) {
            json.nextToken();
            if (Arrays.asList(names).contains(json.currentName()) && json.getValueAsString() != null) {
                members.put(json.currentName(), json.getValueAsString());
            }
            json.skipChildren();
        }
        json.skipChildren();
        return members;
    }

    /** Skips a feature. Returns its id, or else a hash of its content. */
    private static String identify(JsonParser json) throws IOException {
        int depth = json.getParsingContext().getNestingDepth();
        String id = null;
        long hash = 0;
        while (json.nextToken() != null && json.getParsingContext().getNestingDepth() >= depth) {
            hash = 31 * hash + json.getText().hashCode();
            if (json.currentToken().isScalarValue()
                    && json.getParsingContext().getNestingDepth() == depth
                    && json.currentName().equals("id")) {
                id = json.getValueAsString();
            }
        }
        return id != null ? id : "#" + hash;
    }

    private void countItems(String name, JsonParser json) throws IOException {
        if (json.currentToken() != JsonToken.START_ARRAY) {
            return;
        }
        long objects = 0;
        while (json.nextToken() != JsonToken.END_ARRAY) {
            boolean isObject = json.currentToken() == JsonToken.START_OBJECT;
            objects += isObject ? 1 : 0;
            if (isObject && firstFeature == null && name.equals("features")) {
                firstFeature = identify(json);
            } else {
                json.skipChildren();
            }
        }
        // Another empty array, such as "errors", may stand beside a list that is nested deeper.
        if (objects > 0 || name.equals("features") || name.equals("results")) {
            items = Math.max(items, objects);
        }
    }

    /** Returns the URL of the next page, which may be relative. */
    Optional<String> nextLink() {
        return Optional.ofNullable(nextLink);
    }

    /** Returns whether the page says, as ArcGIS does, that further features exist. */
    boolean exceedsTransferLimit() {
        return exceedsTransferLimit;
    }

    /** Returns whether the body is an error with the code 400, which ArcGIS sends with the status 200. */
    boolean isBadRequest() {
        return isBadRequest;
    }

    boolean isFromGeoServer() {
        return isFromGeoServer;
    }

    /** Returns the number of objects in the longest top-level array, or else {@code numberReturned}. */
    long items() {
        return Math.max(0, items);
    }

    /** Returns how many items all pages have together, if the page says so, and its own items can be counted. */
    OptionalLong total() {
        return total < 0 || items < 0 ? OptionalLong.empty() : OptionalLong.of(total);
    }

    boolean beginsLike(PageHints other) {
        return firstFeature != null && firstFeature.equals(other.firstFeature);
    }
}
