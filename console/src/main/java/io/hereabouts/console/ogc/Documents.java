package io.hereabouts.console.ogc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.ogc.FeatureCollection.Item;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.WorldUnavailableException;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Envelope;

/**
 * Builds the JSON responses of OGC API - Features, with absolute links. Geometries remain JTS objects in the JSON
 * trees, so the mapper that writes a tree needs a serializer for them. Immutable.
 */
final class Documents {

    private static final String JSON = "application/json";
    private static final String GEOJSON = "application/geo+json";
    private static final String OPENAPI = "application/vnd.oai.openapi+json;version=3.0";
    private static final String SCHEMA = "application/schema+json";

    private static final String CONFORMANCE = "http://www.opengis.net/spec/ogcapi-features-1/1.0/conf/";
    private static final String CRS84 = "http://www.opengis.net/def/crs/OGC/1.3/CRS84";

    record Document(String mediaType, JsonNode content) {}

    private final String root;

    /**
     * Creates a builder whose links begin with {@code root}.
     *
     * @param root the URL of the landing page as the client reaches it, without a trailing slash
     */
    Documents(String root) {
        this.root = root;
    }

    Document landingPage() {
        ObjectNode page = object().put("title", "Hereabouts")
                .put("description", "The entities of the world model by category, and their latest state");
        link(page, "self", JSON, root);
        link(page, "service-desc", OPENAPI, root + "/api");
        link(page, "conformance", JSON, root + "/conformance");
        link(page, "data", JSON, root + "/collections");
        return new Document(JSON, page);
    }

    Document conformance() {
        ObjectNode declaration = object();
        ArrayNode classes = declaration.putArray("conformsTo");
        Stream.of("core", "geojson", "oas30").forEach(name -> classes.add(CONFORMANCE + name));
        return new Document(JSON, declaration);
    }

    /** Returns a copy of the OpenAPI document whose {@code servers} entry is the URL of this service. */
    Document definition(JsonNode openApi) {
        ObjectNode definition = openApi.deepCopy();
        definition.putArray("servers").addObject().put("url", root);
        return new Document(OPENAPI, definition);
    }

    /**
     * Returns the descriptions of these collections. The standard has no pages for this list, so categories are left
     * out once it is as large as a page.
     */
    Document collections(List<FeatureCollection> collections) throws InterruptedException {
        ObjectNode list = object();
        link(list, "self", JSON, root + "/collections");
        ArrayNode descriptions = list.putArray("collections");
        AnswerBudget bytes = AnswerBudget.ofPage(Request.JSON);
        for (FeatureCollection collection : collections) {
            if (!bytes.isSpent() || collection instanceof StateCollection) {
                descriptions.add(bytes.charge(collection(collection).content()));
            }
        }
        return new Document(JSON, list);
    }

    /** Returns the description of a collection. The extent is omitted if the features are currently unavailable. */
    Document collection(FeatureCollection collection) throws InterruptedException {
        ObjectNode description = object().put("id", collection.id())
                .put("title", collection.id())
                .put("description", collection.description())
                .put("itemType", "feature");
        Envelope extent = extentIfAvailable(collection);
        if (!extent.isNull()) {
            ArrayNode box = description
                    .putObject("extent")
                    .putObject("spatial")
                    .put("crs", CRS84)
                    .putArray("bbox")
                    .addArray();
            box.add(extent.getMinX())
                    .add(extent.getMinY())
                    .add(extent.getMaxX())
                    .add(extent.getMaxY());
        }
        link(description, "self", JSON, url(collection));
        link(description, "items", GEOJSON, url(collection) + "/items");
        // Relation types are case-insensitive (RFC 8288, 2.1.1), but older GDAL releases accept only this spelling.
        link(description, "describedBy", SCHEMA, url(collection) + "/schema");
        return new Document(JSON, description);
    }

    /**
     * Returns the extent of a collection, or the null envelope if its features are unavailable. A GIS tool can thus
     * list the collections while the latest state is still loading.
     */
    private static Envelope extentIfAvailable(FeatureCollection collection) throws InterruptedException {
        try {
            return collection.extent();
        } catch (WorldUnavailableException | HttpStatusException e) {
            return new Envelope();
        }
    }

    /** Returns the JSON Schema of the features of a collection. */
    Document schema(FeatureCollection collection) throws WorldUnavailableException, InterruptedException {
        return new Document(SCHEMA, collection.fields().schema());
    }

    /**
     * Returns one page of features, sorted by id.
     *
     * <p>The link to the next page contains the last id of this page instead of an offset. A feature that exists during
     * the whole download is therefore on exactly one page, even if the collection changes, and reading all pages takes
     * linear time. To keep it linear, only the first page reports {@code numberMatched} for a query with {@code bbox}
     * or {@code datetime}.
     *
     * @param parameters the decoded query parameters {@code limit}, {@code bbox}, {@code datetime} and {@code after},
     *     all optional
     * @throws HttpStatusException 400 if a parameter is invalid; the message names the parameter
     */
    Document items(FeatureCollection collection, Map<String, String> parameters, Instant now)
            throws WorldUnavailableException, InterruptedException {
        ItemsQuery query = new ItemsQuery(parameters);
        boolean isFirstPage = query.after().isEmpty();
        Fields fields = isFirstPage ? collection.fields() : collection.knownFields();
        Iterator<Item> matches = collection
                .from(query.after())
                .filter(item -> !item.id().equals(query.after()) && query.selects(item))
                .iterator();

        ObjectNode page = object().put("type", "FeatureCollection");
        ArrayNode features = page.putArray("features");
        String last = query.after();
        AnswerBudget bytes = AnswerBudget.ofPage(Request.JSON);
        while (features.size() < query.limit() && !bytes.isSpent() && matches.hasNext()) {
            Item item = matches.next();
            features.add(bytes.charge(feature(item, fields, isFirstPage && features.isEmpty())));
            last = item.id();
        }

        String items = url(collection) + "/items";
        link(page, "self", GEOJSON, items + queryString(parameters));
        if (matches.hasNext()) {
            Map<String, String> next = new TreeMap<>(parameters);
            next.put("after", last);
            link(page, "next", GEOJSON, items + queryString(next));
        }
        if (query.selectsAll()) {
            page.put("numberMatched", collection.size());
        } else if (isFirstPage) {
            page.put("numberMatched", features.size() + count(matches));
        }
        page.put("numberReturned", features.size())
                .put("timeStamp", now.truncatedTo(ChronoUnit.MILLIS).toString());
        return new Document(GEOJSON, page);
    }

    /**
     * Returns one feature.
     *
     * @throws HttpStatusException 404 if the collection has no feature with this id
     */
    Document item(FeatureCollection collection, String id) throws WorldUnavailableException, InterruptedException {
        Item item = collection
                .from(id)
                .findFirst()
                .filter(first -> first.id().equals(id))
                .orElseThrow(() -> new HttpStatusException(
                        404, "collection '" + collection.id() + "' has no feature '" + id + "'"));
        ObjectNode feature = feature(item, collection.knownFields(), false);
        link(feature, "self", GEOJSON, url(collection) + "/items/" + encode(id));
        link(feature, "collection", JSON, url(collection));
        return new Document(GEOJSON, feature);
    }

    private static ObjectNode feature(Item item, Fields fields, boolean withAllFields) {
        return object().put("type", "Feature")
                .put("id", item.id())
                .putPOJO("geometry", item.geometry().isEmpty() ? null : item.geometry())
                .set("properties", fields.write(item.properties().get(), withAllFields));
    }

    private static int count(Iterator<Item> items) {
        int count = 0;
        for (; items.hasNext(); items.next()) {
            count++;
        }
        return count;
    }

    private String url(FeatureCollection collection) {
        return root + "/collections/" + encode(collection.id());
    }

    private static String queryString(Map<String, String> parameters) {
        return parameters.isEmpty()
                ? ""
                : new TreeMap<>(parameters)
                        .entrySet().stream()
                                .map(each -> each.getKey() + "=" + encode(each.getValue()))
                                .collect(Collectors.joining("&", "?", ""));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    private static void link(ObjectNode document, String relation, String mediaType, String url) {
        document.withArrayProperty("links")
                .addObject()
                .put("rel", relation)
                .put("type", mediaType)
                .put("href", url);
    }

    private static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }
}
