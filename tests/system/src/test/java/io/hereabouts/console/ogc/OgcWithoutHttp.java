package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.state.EntityStates;
import java.time.Instant;
import java.util.Map;

/** Gives a simulation the features of the OGC collection {@code state}. */
public final class OgcWithoutHttp {

    private OgcWithoutHttp() {}

    public static JsonNode features(EntityStates states) throws Exception {
        return new Documents("http://localhost/ogc")
                .items(new StateCollection(states, true), Map.of("limit", "100"), Instant.EPOCH)
                .content()
                .path("features");
    }
}
