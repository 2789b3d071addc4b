package io.hereabouts.bridge.conformance;

import io.hereabouts.bridge.conformance.PacketCase.Step;
import io.hereabouts.testkit.mqtt.RawProperty;
import java.util.ArrayList;
import java.util.List;

/**
 * Derives cases from the table of properties in MQTT 5 (§2.2.2.2). For each packet that a client sends, each property
 * is either misplaced, which makes a Malformed Packet, or repeated, which is a Protocol Error. Only User Property may
 * be repeated. The cases for valid properties and for values out of range are in {@code mqtt5.txt}.
 */
final class PropertyCases {

    /**
     * A list of properties in a packet.
     *
     * @param packet the packet, with {@code %s} in place of the properties
     * @param section the section that forbids repeating these properties
     * @param allowed the names of the properties that may appear once
     */
    private record Place(String name, String packet, String section, String allowed) {}

    private static final String MESSAGE = "payload-format message-expiry content-type response-topic correlation-data";

    private static final List<Place> PLACES = List.of(
            new Place(
                    "CONNECT",
                    "CONNECT { 'MQTT' 05 02 0000 { %s } 'c' }",
                    "§3.1.2.11",
                    "session-expiry receive-maximum maximum-packet-size topic-alias-maximum authentication-method"
                            + " authentication-data request-response-information request-problem-information"),
            new Place(
                    "will", "CONNECT { 'MQTT' 05 06 0000 {} 'c' { %s } 'w' '' }", "§3.1.3.2", MESSAGE + " will-delay"),
            new Place("PUBLISH", "PUBLISH { 't' { %s } }", "§3.3.2.3", MESSAGE + " topic-alias subscription-id"),
            new Place("PUBACK", "PUBACK { 0001 00 { %s } }", "§3.4.2.2", "reason-string"),
            new Place("PUBREC", "PUBREC { 0001 00 { %s } }", "§3.5.2.2", "reason-string"),
            new Place("PUBREL", "PUBREL { 0001 00 { %s } }", "§3.6.2.2", "reason-string"),
            new Place("PUBCOMP", "PUBCOMP { 0001 00 { %s } }", "§3.7.2.2", "reason-string"),
            new Place("SUBSCRIBE", "SUBSCRIBE { 0001 { %s } 'f' 00 }", "§3.8.2.1", "subscription-id"),
            new Place("UNSUBSCRIBE", "UNSUBSCRIBE { 0001 { %s } 'f' }", "§3.10.2.1", ""),
            new Place(
                    "DISCONNECT",
                    "DISCONNECT { 00 { %s } }",
                    "§3.14.2.2",
                    "session-expiry reason-string server-reference"));

    private PropertyCases() {}

    static List<PacketCase> all() {
        List<PacketCase> cases = new ArrayList<>();
        for (Place place : PLACES) {
            List<String> allowed = List.of(place.allowed().split(" ", -1));
            for (RawProperty property : RawProperty.values()) {
                String once = property.example();
                if (allowed.contains(property.word())) {
                    cases.add(refused(place, "repeated " + property.word(), place.section(), once + " " + once, "82"));
                } else if (property != RawProperty.USER_PROPERTY) {
                    cases.add(refused(place, "misplaced " + property.word(), "§2.2.2.2", once, "81"));
                }
            }
        }
        return cases;
    }

    private static PacketCase refused(Place place, String fault, String clause, String properties, String reasonCode) {
        String packet = place.packet().formatted(properties);
        List<Step> steps = packet.startsWith("CONNECT")
                ? List.of(new Step(packet, List.of("CONNACK " + reasonCode)))
                : List.of(
                        new Step(Edges.CONNECT, List.of("CONNACK 00")),
                        new Step(packet, List.of("DISCONNECT " + reasonCode)));
        return new PacketCase(5, place.name() + " with " + fault, clause, steps);
    }
}
