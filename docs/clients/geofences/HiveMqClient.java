import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import java.nio.charset.StandardCharsets;

/**
 * A car subscribes to severe warnings from within 500 m, and a sensor publishes one, with the HiveMQ MQTT client.
 *
 * <p>usage: java -cp hivemq-mqtt-client-shaded-1.3.7.jar HiveMqClient.java PORT
 */
class HiveMqClient {
    public static void main(String[] args) throws Exception {
        Mqtt5BlockingClient car = connect(args[0], "POINT (13.4 52.5)");
        Mqtt5BlockingClient sensor = connect(args[0], "POINT (13.405 52.5)");
        try (Mqtt5BlockingClient.Mqtt5Publishes publishes = car.publishes(MqttGlobalPublishFilter.ALL)) {
            car.subscribeWith()
                    .topicFilter("warnings/#")
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .userProperties(Mqtt5UserProperties.builder()
                            .add("geofence", "AROUND (500)")
                            .add("content-filter", "payload.level > 2")
                            .build())
                    .send();
            sensor.publishWith()
                    .topic("warnings/ice")
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .payload("{\"level\": 3}".getBytes(StandardCharsets.UTF_8))
                    .send();
            Mqtt5Publish got = publishes.receive();
            String payload = new String(got.getPayloadAsBytes(), StandardCharsets.UTF_8);
            System.out.println("got " + got.getTopic() + " " + payload);
        }
        sensor.disconnect();
        car.disconnect();
    }

    private static Mqtt5BlockingClient connect(String port, String location) {
        Mqtt5BlockingClient client = Mqtt5Client.builder()
                .serverHost("127.0.0.1")
                .serverPort(Integer.parseInt(port))
                .buildBlocking();
        client.connectWith()
                .userProperties(Mqtt5UserProperties.builder().add("location", location).build())
                .send();
        return client;
    }
}
