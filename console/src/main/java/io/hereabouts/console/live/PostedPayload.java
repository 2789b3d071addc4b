package io.hereabouts.console.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Logins;
import io.hereabouts.console.http.Request;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts a device's HTTP request into the payload of a message. Stateless. */
final class PostedPayload {

    private static final String FORM_TYPE = "application/x-www-form-urlencoded";
    private static final int MAX_FORM_BYTES = 64 << 10;

    /**
     * Matches UTF-8 text that begins with a name and {@code =}, unless that is the padding of Base64. The content type
     * alone does not identify a form, because curl and many devices send that type with JSON and with binary data too.
     */
    private static final Pattern FORM = Pattern.compile("[\\w%][\\w%.+\\[\\]-]*+=(?!=?$)[^\\p{Cntrl}\\uFFFD]*+\\R?");

    /** ChirpStack adds {@code event} to the URL of every request, and cannot be told otherwise. */
    private static final Set<String> PARAMETERS_WITH_BODY = Set.of(Logins.CREDENTIALS_PARAMETER, "event");

    private PostedPayload() {}

    /**
     * Returns the body as it is, unless it is a form, or it is empty and the URL has a query. The fields of that form
     * or query become a JSON object of strings, in which a repeated field is an array. Credentials are left out.
     *
     * @param query the part of the URL after {@code ?}, percent-encoded
     * @throws HttpStatusException 400 if a field is not correctly percent-encoded, or if the request has both a body
     *     and a query parameter that would have no effect; 413 if a form is too large
     */
    static byte[] of(byte[] body, @Nullable String contentType, @Nullable String query) {
        if (body.length == 0) {
            return toJson(query);
        }
        for (String name : QueryParameters.split(query).keySet()) {
            if (!PARAMETERS_WITH_BODY.contains(name)) {
                throw new HttpStatusException(
                        400,
                        name + ": has no effect, because the body is the payload; for options such as retain and"
                                + " entity, describe the message to POST /api/publish");
            }
        }
        if (contentType == null || !contentType.regionMatches(true, 0, FORM_TYPE, 0, FORM_TYPE.length())) {
            return body;
        }
        String text = new String(body, UTF_8);
        if (!FORM.matcher(text).matches()) {
            return body;
        }
        if (body.length > MAX_FORM_BYTES) {
            throw new HttpStatusException(413, "body: is a form of more than " + MAX_FORM_BYTES + " bytes");
        }
        return toJson(text.stripTrailing());
    }

    private static byte[] toJson(@Nullable String form) {
        ObjectNode json = Request.JSON.createObjectNode();
        QueryParameters.split(form).forEach((name, values) -> {
            if (values.size() == 1) {
                json.put(name, values.get(0));
            } else {
                values.forEach(json.putArray(name)::add);
            }
        });
        json.remove(Logins.CREDENTIALS_PARAMETER);
        return json.isEmpty() ? new byte[0] : json.toString().getBytes(UTF_8);
    }
}
