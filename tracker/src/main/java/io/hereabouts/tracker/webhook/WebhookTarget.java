package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.webhook.WebhookUrl;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a receiver, and the headers for that URL. Headers come only from the file that contains the URL. If a rule
 * could name them apart from the URL, whoever may change the rules could send a token to a server of their own. Neither
 * {@link #toString} nor any error message reveals the URL or a header. Immutable.
 */
record WebhookTarget(WebhookUrl url, Map<String, String> headers) {

    /** A field line of RFC 9110, with a value in ASCII. */
    private static final Pattern HEADER = Pattern.compile("([\\w!#$%&'*+.^`|~-]+):([\\t -~]+)");

    /** The headers of Standard Webhooks, and those that route or frame a request. */
    private static final Pattern RESERVED = Pattern.compile(
            "(?i)webhook-(id|timestamp|signature)|host|connection|content-length|transfer-encoding|upgrade|expect");

    /**
     * Parses a URL in the first line, and a header in each further line that is not blank.
     *
     * @throws IllegalArgumentException if the URL or a header is invalid
     */
    static WebhookTarget parse(String text) {
        List<String> lines = text.lines().map(String::strip).toList();
        WebhookUrl url = WebhookUrl.parse(lines.isEmpty() ? "" : lines.get(0));
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        url.authorization().ifPresent(value -> headers.put("Authorization", value));
        for (int i = 1; i < lines.size(); i++) {
            if (!lines.get(i).isEmpty()) {
                addHeader(lines.get(i), "line " + (i + 1), headers);
            }
        }
        return new WebhookTarget(url, Map.copyOf(headers));
    }

    private static void addHeader(String line, String where, Map<String, String> headers) {
        Matcher header = HEADER.matcher(line);
        if (!header.matches()) {
            throw new IllegalArgumentException(
                    where + ": expected a header in ASCII, such as 'Authorization: Bearer 123'");
        }
        if (RESERVED.matcher(header.group(1)).matches()) {
            throw new IllegalArgumentException(where + ": only the tracker may set this header");
        }
        if (headers.put(header.group(1), header.group(2).strip()) != null) {
            throw new IllegalArgumentException(
                    where + ": this header is already set by an earlier line, or by the credentials in the URL");
        }
    }

    @Override
    public String toString() {
        return url.toString();
    }
}
