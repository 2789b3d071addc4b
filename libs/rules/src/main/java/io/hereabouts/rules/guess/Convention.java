package io.hereabouts.rules.guess;

import io.hereabouts.rules.device.TopicPattern;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The topic names of a well-known product, and the entity ids that suit them. Immutable.
 *
 * @param entity the template for the entity id; null for commands and other messages that are not about a device
 * @param doubt a sentence about what the user should check; null if there is nothing
 */
record Convention(TopicPattern topic, @Nullable String entity, @Nullable String doubt) {

    /** The first convention that matches counts. Only the patterns with a doubt overlap earlier ones. */
    private static final List<Convention> KNOWN = List.of(
            // Tasmota
            of("tele/{device}/#", "sensor/{device}"),
            of("stat/{device}/#", "sensor/{device}"),
            plain("cmnd/#"),
            // Discovery for Home Assistant
            plain("homeassistant/#"),
            plain("tasmota/discovery/#"),
            plain("esphome/discover/#"),
            // Zigbee2MQTT
            plain("zigbee2mqtt/bridge/#"),
            plain("zigbee2mqtt/{name...}/set"),
            plain("zigbee2mqtt/{name...}/set/+"),
            plain("zigbee2mqtt/{name...}/get"),
            of("zigbee2mqtt/{name...}/availability", "zigbee/{name}"),
            of("zigbee2mqtt/{name}", "zigbee/{name}"),
            new Convention(
                    new TopicPattern("zigbee2mqtt/{name...}"),
                    "zigbee/{name}",
                    "This rule also matches zigbee2mqtt/bridge/# and the topic names that end in /set, /get and"
                            + " /availability. Put the rules for these before this rule."),
            // OwnTracks, whose longer topic names have commands, and the positions of places
            of("owntracks/{user}/{device}", "phone/{user}/{device}"),
            plain("owntracks/+/+/+"),
            // The Things Stack
            of("v3/{application}/devices/{device}/up", "lora/{device}"),
            plain("v3/+/devices/+/join"),
            plain("v3/+/devices/+/down/#"),
            // Helsinki's high-frequency positioning
            of("/hfp/v1/journey/+/+/{operator}/{vehicle}/#", "vehicle/{operator}/{vehicle}"),
            of("/hfp/v2/journey/+/vp/+/{operator}/{vehicle}/#", "vehicle/{operator}/{vehicle}"),
            // ESPHome
            of("{node}/sensor/+/state", "sensor/{node}"),
            of("{node}/binary_sensor/+/state", "sensor/{node}"),
            of("{node}/switch/+/state", "sensor/{node}"));

    private static Convention of(String topic, String entity) {
        return new Convention(new TopicPattern(topic), entity, null);
    }

    private static Convention plain(String topic) {
        return new Convention(new TopicPattern(topic), null, null);
    }

    static Optional<Convention> ofTopicName(String topic) {
        return KNOWN.stream()
                .filter(known -> known.topic().match(topic) != null)
                .findFirst();
    }

    static Optional<Convention> ofPattern(String pattern) {
        return KNOWN.stream()
                .filter(known -> known.topic().toString().equals(pattern))
                .findFirst();
    }
}
