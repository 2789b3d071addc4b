package io.hereabouts.field.uplink;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * The settings for connecting to an uplink.
 *
 * @param addresses URLs with the scheme {@code mqtt} or {@code mqtts}, a host and a port, which are tried in turn;
 *     empty if the edge has no uplink of its own
 */
public record UplinkConfig(List<URI> addresses, MqttClientSslConfig tls, Optional<Mqtt5SimpleAuth> credentials) {}
