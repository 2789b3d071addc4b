<?xml version="1.0"?>
<hivemq>
    <listeners>
        <tcp-listener>
            <port>1883</port>
            <bind-address>0.0.0.0</bind-address>
        </tcp-listener>
        <websocket-listener>
            <port>8000</port>
            <bind-address>0.0.0.0</bind-address>
            <path>/mqtt</path>
            <subprotocols>
                <subprotocol>mqtt</subprotocol>
            </subprotocols>
        </websocket-listener>
    </listeners>
    <!-- what Hereabouts needs: docs/guides/docker.md -->
    <persistence><mode>file</mode></persistence>
    <mqtt>
        <receive-maximum><server-receive-maximum>1000</server-receive-maximum></receive-maximum>
        <queued-messages>
            <max-queue-size>101000</max-queue-size>
            <strategy>discard</strategy>
        </queued-messages>
    </mqtt>
    <anonymous-usage-statistics><enabled>false</enabled></anonymous-usage-statistics>
</hivemq>
