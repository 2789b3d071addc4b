package io.hereabouts.rules.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookRuleTest {

    private static WebhookRule parse(String keys) throws InvalidDocumentException {
        return RuleSet.parse("webhooks:\n  hook: {" + keys + "}", DescriptorLimits.DEFAULT)
                .webhooks()
                .get(0);
    }

    @Test
    void shouldSelectLiveEventsBelowThePrefixAndReplayedOnesOnlyOnRequest() throws Exception {
        String keys = "events: 'customers/enter/#', url: 'https://example.org/hook', secret-file: /run/secrets/hook";
        String enter = "$hereabouts/events/customers/enter/site/12";

        assertThat(parse(keys).selects(enter, false)).isTrue();
        assertThat(parse(keys).selects("$hereabouts/events/customers/exit/site/12", false))
                .isFalse();
        assertThat(parse(keys).selects(enter, true)).isFalse();
        assertThat(parse(keys + ", replayed: true").selects(enter, true)).isTrue();
        assertThat(parse("events: '#', url-file: slack").selects(enter, false)).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "url: 'https://example.org/SECRET' | .events: is missing",
                "events: '$hereabouts/events/#', url-file: a | .events: expected only the part",
                "events: '#' | : expected either 'url' or 'url-file'",
                "events: '#', url: 'https://example.org/SECRET', url-file: a | : expected either",
                "events: '#', url: 'file:///SECRET' | .url: expected a URL that begins with https://",
                "events: '#', url: 'example.org/SECRET' | .url: expected a URL that begins with https://",
                "events: '#', url: 'https://example.org/a SECRET' | .url: is not a URL: Illegal character",
                "events: '#', url: 'https://example.org:99999/SECRET' | .url: has an invalid host or port",
                "events: '#', url: 'https://ann:SECRET@example.org/' | .url: contains credentials",
                "events: '#', url: 'https://Hooks.Slack.com/services/SECRET' | .url: contains credentials or a token",
                "events: '#', url: 'https://a.b.logic.azure.com:443/c?sig=SECRET' | .url: contains credentials or a",
                "events: '#', url: 'http://169.254.169.254/SECRET' | .url: the host has a link-local",
                "events: '#', url: 'http://[::ffff:169.254.169.254]/' | .url: the host has a link-local",
                "events: '#', url: 'http://[fe80::1%25nowhere]/' | .url: the host has a link-local",
                "events: '#', url-file: '../SECRET' | .url-file: expected the path of a file",
                "events: '#', url-file: 'https://example.org/SECRET' | .url-file: expected the path of a file",
                "events: '#', url-file: a, secret-file: whsec_SECRET | .secret-file: is a secret",
                "events: '#', url-file: a, time-zone: Berlin | .time-zone: 'Berlin' is not a time zone",
                "events: '#', url-file: a, console-url: 'https://a:SECRET@b/' | .console-url: expected the URL",
                "events: '#', url-file: a, body: '{{#rule}}{{link}}{{/rule}}' | .console-url: is missing",
                "events: '#', url-file: a, body: '{{#a}}' | .body: is not a Mustache template"
            })
    void shouldRefuseAnInvalidRuleWithoutQuotingASecret(String keys, String problem) {
        assertThatThrownBy(() -> parse(keys))
                .hasMessageContaining("line 2: webhooks.hook" + problem)
                .hasMessageNotContaining("SECRET");
    }

    @ParameterizedTest
    @CsvSource({
        "http://node_red:1880/a_b, node_red, 1880, /a_b",
        "http://ann_b:c_d@node_red, node_red, -1, ''",
        "http://ann_b:80@example.org/a_b, example.org, -1, /a_b",
        "http://node_red/ann@a_b, node_red, -1, /ann@a_b"
    })
    void shouldAcceptAnUnderscoreInAHostName(String text, String host, int port, String path) {
        WebhookUrl url = WebhookUrl.parse(text);

        assertThat(url.host()).isEqualTo(host);
        assertThat(url.uri()).hasPort(port).hasPath(path);
    }

    @Test
    void shouldRefuseTooManyWebhooks() {
        String webhooks = IntStream.rangeClosed(0, WebhookRule.MAX_WEBHOOKS)
                .mapToObj(n -> "  hook-" + n + ": {events: '#', url-file: a}\n")
                .collect(Collectors.joining());

        assertThatThrownBy(() -> RuleSet.parse("webhooks:\n" + webhooks, DescriptorLimits.DEFAULT))
                .hasMessageContaining("has 51 entries, expected at most 50");
    }

    @Test
    void shouldNotRevealTheUrlAsText() throws Exception {
        assertThat(parse("events: '#', url: 'https://SECRET.example.org/SECRET'")
                        .toString())
                .doesNotContain("SECRET");
    }

    @Test
    void shouldEqualTheSameRuleParsedAgainSoThatOtherChangesDoNotDisturbAWebhook() throws Exception {
        String keys = "events: '#', url: 'https://example.org/', body: {text: '{{entity}}'}";

        assertThat(parse(keys)).isEqualTo(parse(keys)).isNotEqualTo(parse(keys.replace("entity", "event")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "169.254.169.254",
                "169.254.0.1",
                "fe80::1",
                "::169.254.169.254",
                "64:ff9b::169.254.169.254",
                "2002:a9fe:a9fe::1",
                "fd00:ec2::254",
                "fd20:ce::254",
                "100.100.100.200",
                "168.63.129.16"
            })
    void shouldRefuseLinkLocalAndMetadataAddressesInEveryForm(String address) throws Exception {
        assertThat(RefusedAddresses.contains(InetAddress.getByName(address))).isTrue();
    }

    /** Java converts such an address to IPv4 when it parses a text, but not when DNS returns it. */
    @Test
    void shouldRefuseAnIpv4MappedAddress() throws Exception {
        byte[] mapped = HexFormat.of().parseHex("00000000000000000000ffffa9fea9fe");

        assertThat(RefusedAddresses.contains(Inet6Address.getByAddress("host", mapped, 0)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1", "10.0.0.7", "192.168.1.1", "169.255.0.1", "fd12::1", "a9fe::1"})
    void shouldAllowLoopbackPrivateAndPublicAddresses(String address) throws Exception {
        assertThat(RefusedAddresses.contains(InetAddress.getByName(address))).isFalse();
    }
}
