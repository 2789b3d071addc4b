package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.loop.Broker;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import java.net.InetSocketAddress;
import java.util.Map;

/**
 * A HiveMQ in which the edge is installed as an extension. HiveMQ starts and stops the edge, not the other way round.
 */
public final class SurroundingBroker implements HostBroker {

    private final BrokerServices services;

    private SurroundingBroker(BrokerServices services) {
        this.services = services;
    }

    /**
     * Puts the gates into the HiveMQ that loads the edge; to be called in an {@code extensionStart} only.
     *
     * @param admitsAll where there is no security file: whether the edge lets every client in; if not, another
     *     extension has to
     */
    public static SurroundingBroker enter(Bridge bridge, boolean admitsAll) {
        return new SurroundingBroker(
                Gates.register(bridge, admitsAll ? ConnectGate.Admitting.EDGE : ConnectGate.Admitting.OTHERS));
    }

    @Override
    public InetSocketAddress listener() {
        return services.listener();
    }

    @Override
    public Map<MqttListener, Integer> ports() {
        return services.ports();
    }

    @Override
    public Broker services() {
        return services;
    }

    /** Does nothing: HiveMQ forgets the gates of an extension that it stops. */
    @Override
    public void close() {}
}
