package io.hereabouts.runtime.http;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The member {@code code} of an error of the HTTP API, by which programs distinguish errors. The codes are public API,
 * and both OpenAPI documents list them.
 */
public enum ErrorCode {
    // The general code of each status must precede the specific codes.
    BAD_REQUEST(400),
    UNAUTHENTICATED(401),
    FORBIDDEN(403),
    NOT_FOUND(404),
    CONFLICT(409),
    PRECONDITION_FAILED(412),
    REQUEST_TOO_LARGE(413),
    UNSUPPORTED_FORMAT(415),
    UNPROCESSABLE(422),
    TOO_MANY_REQUESTS(429),
    INTERNAL_ERROR(500),
    BAD_GATEWAY(502),
    UNAVAILABLE(503),
    TIMEOUT(504),

    INVALID_DESCRIPTOR(400),
    INVALID_RULES(400),
    HOST_NOT_ALLOWED(403),
    ORIGIN_NOT_ALLOWED(403),
    ORIGIN_READ_ONLY(403),
    RULES_READ_ONLY(409),
    REMOVES_RULES(409),
    DISCARDS_DATA(409),
    UNRESOLVABLE(422),
    RULES_TOO_COSTLY(422),
    ANSWER_TOO_LARGE(422);

    private final int status;

    ErrorCode(int status) {
        this.status = status;
    }

    /** Returns the general code for an HTTP status from 400 to 599. */
    public static ErrorCode of(int status) {
        return switch (status) {
            case 414, 431 -> REQUEST_TOO_LARGE;
            case 501, 505 -> BAD_REQUEST;
            default ->
                Stream.of(values())
                        .filter(code -> code.status == status)
                        .findFirst()
                        .orElse(status < 500 ? BAD_REQUEST : INTERNAL_ERROR);
        };
    }

    public int status() {
        return status;
    }

    /** Returns the code as clients see it, such as {@code not-found}. */
    @JsonValue
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
