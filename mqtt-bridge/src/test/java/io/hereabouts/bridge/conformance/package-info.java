/**
 * Tests an edge against the specifications of MQTT, through its sockets alone. Start with the table {@code
 * conformance/mqtt5.txt} in the test resources. {@link io.hereabouts.bridge.conformance.ConformanceIT} runs the suite.
 *
 * <p>What an edge does with a client's certificate or address is tested in {@code SecurityIT} and {@code
 * ProxyProtocolIT}.
 */
package io.hereabouts.bridge.conformance;
