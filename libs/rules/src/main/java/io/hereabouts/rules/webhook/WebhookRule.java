package io.hereabouts.rules.webhook;

import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.event.RuleKeys;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A rule that posts events to a URL. Exactly one of {@code url} and {@code urlFile} is present. Files are named by a
 * path that is absolute, or relative to the trackers' directory of secrets. Immutable.
 *
 * @param events selects the events by their whole topic name, which begins with {@link TrackerTopics#EVENTS}
 * @param url a URL without credentials
 * @param urlFile the file that contains the URL, if that URL is a secret, and any headers for that URL
 * @param secretFile the file that contains the secrets with which requests are signed
 * @param body the template of the requests' bodies; without it, the body is the event
 * @param wording supplies the variables for people that {@code body} can use
 * @param replayed whether the events of replayed fixes are sent too
 * @param skip the ids of events that become dead letters instead of being sent
 */
public record WebhookRule(
        String name,
        TopicFilter events,
        Optional<WebhookUrl> url,
        Optional<String> urlFile,
        Optional<String> secretFile,
        Optional<BodyTemplate> body,
        EventWording wording,
        boolean replayed,
        Set<String> skip) {

    /** The maximum number of webhooks. Each one costs every tracker a Kafka consumer with two threads. */
    public static final int MAX_WEBHOOKS = 50;

    private static final Pattern FILE = Pattern.compile("[A-Za-z0-9._/-]{1,255}");

    /** Excludes credentials, a fragment, and the characters that end a link in a chat message. */
    private static final Pattern CONSOLE_URL = Pattern.compile("(?i)https?://[\\w.:/~%\\[\\]-]{1,255}");

    /** The hosts of Slack and Teams, whose URLs let anybody post. */
    private static final Pattern CHAT_HOST =
            Pattern.compile("(?i)hooks\\.slack\\.com|.+\\.(webhook\\.office|logic\\.azure|api\\.powerplatform)\\.com");

    /**
     * Reads one webhook, and records its problems in {@code entry}.
     *
     * @param alarmFields the fields of a payload that each alarm of the same rules uses
     */
    public static Optional<WebhookRule> read(String name, StrictObject entry, Map<String, List<String>> alarmFields) {
        RuleKeys.checkName(name, entry);
        Optional<TopicFilter> events = entry.require("events").parsed("events", WebhookRule::events);
        if (entry.has("url") == entry.has("url-file")) {
            entry.problem("", "expected either 'url' or 'url-file'");
        }
        Optional<WebhookUrl> url = entry.parsed("url", WebhookRule::urlWithoutCredentials);
        Optional<String> urlFile = entry.parsed("url-file", WebhookRule::file);
        Optional<String> secretFile = entry.parsed("secret-file", WebhookRule::file);
        Optional<BodyTemplate> body =
                entry.textOrJson("body").flatMap(text -> entry.attempt("body", () -> BodyTemplate.parse(text)));
        EventWording wording = new EventWording(
                entry.parsed("time-zone", TimeFormat::zone).orElse(ZoneId.of("UTC")),
                entry.parsed("console-url", WebhookRule::consoleUrl),
                alarmFields);
        if (body.filter(BodyTemplate::usesLink).isPresent() && !entry.has("console-url")) {
            entry.problem("console-url", "is missing, but the body has {{link}}");
        }
        boolean replayed = entry.flag("replayed");
        Set<String> skip = Set.copyOf(entry.texts("skip"));
        entry.refuseUnknownKeys();
        return events.map(
                filter -> new WebhookRule(name, filter, url, urlFile, secretFile, body, wording, replayed, skip));
    }

    private static TopicFilter events(String text) {
        if (text.startsWith("$hereabouts/")) {
            throw new IllegalArgumentException("expected only the part of the topic filter after "
                    + TrackerTopics.EVENTS + ", such as 'customers/enter/#'");
        }
        return TopicFilter.parse(TrackerTopics.EVENTS + TopicFilter.parse(text));
    }

    private static WebhookUrl urlWithoutCredentials(String text) {
        WebhookUrl url = WebhookUrl.parse(text);
        if (url.authorization().isPresent() || CHAT_HOST.matcher(url.host()).matches()) {
            throw new IllegalArgumentException("contains credentials or a token, which must not be stored in the rules;"
                    + " put the URL into a file, and name that file in 'url-file'");
        }
        return url;
    }

    private static String consoleUrl(String text) {
        if (!CONSOLE_URL.matcher(text).matches()) {
            throw new IllegalArgumentException("expected the URL at which browsers reach the console, such as"
                    + " https://console.example.org, without credentials, '?' and '#'");
        }
        return text;
    }

    private static String file(String path) {
        if (path.startsWith("whsec_")) {
            throw new IllegalArgumentException(
                    "is a secret, which must not be stored in the rules; expected the name of a file that contains it");
        }
        if (!FILE.matcher(path).matches() || ("/" + path + "/").contains("/../")) {
            throw new IllegalArgumentException("expected the path of a file in webhooks.secrets-directory, without"
                    + " '..', and with at most 255 of the characters a-z A-Z 0-9 . _ - /");
        }
        return path;
    }

    /** Returns whether this webhook sends an event with this topic name. */
    public boolean selects(String topic, boolean isReplayed) {
        return (replayed || !isReplayed) && events.matches(topic);
    }
}
