package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.state.EntityStates;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Gives the tests of other packages the answers of the OGC collection {@code state}. */
public final class OgcAnswers {

    private OgcAnswers() {}

    /** Returns the largest first page of the collection, one of its features, and its schema. */
    public static List<JsonNode> about(EntityStates states, String entity)
            throws WorldUnavailableException, InterruptedException {
        Documents documents = new Documents("http://localhost/ogc");
        StateCollection collection = new StateCollection(states, true);
        return List.of(
                documents
                        .items(collection, Map.of("limit", "10000"), Instant.EPOCH)
                        .content(),
                documents.item(collection, entity).content(),
                collection.knownFields().schema());
    }
}
