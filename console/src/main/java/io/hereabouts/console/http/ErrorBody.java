package io.hereabouts.console.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.hereabouts.model.entity.InvalidTopologyException;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpStatusException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of an error response.
 *
 * @param error the explanation for people
 * @param path the position of the error in a descriptor; null for other errors
 * @param field the parameter or field whose value is invalid; null if the error names none
 * @param position the longitude and the latitude at which a geometry is invalid; null for other errors
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record ErrorBody(
        String error,
        ErrorCode code,
        @Nullable String path,
        @Nullable String field,
        @Nullable List<Double> position) {

    static ErrorBody of(HttpStatusException error) {
        List<Double> position = error.getCause() instanceof InvalidTopologyException invalid
                ? List.of(invalid.position().x, invalid.position().y)
                : null;
        return new ErrorBody(String.valueOf(error.getMessage()), error.code(), null, error.field(), position);
    }
}
