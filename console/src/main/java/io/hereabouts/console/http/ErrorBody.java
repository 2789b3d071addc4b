package io.hereabouts.console.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.hereabouts.runtime.http.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of an error response.
 *
 * @param error the explanation for people
 * @param path the position of the error in a descriptor; null for other errors
 * @param field the parameter or field whose value is invalid; null if the error names none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record ErrorBody(
        String error,
        ErrorCode code,
        @Nullable String path,
        @Nullable String field) {}
