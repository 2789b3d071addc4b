"""A car subscribes to severe warnings from within 500 m, and one is published for all within 2 km, with Paho.

usage: paho_python.py PORT
"""
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties


def properties(packet, *pairs):
    result = Properties(packet)
    result.UserProperty = list(pairs)
    return result


def on_connect(client, *_):
    wanted = properties(PacketTypes.SUBSCRIBE, ("geofence", "AROUND (500)"), ("content-filter", "payload.level > 2"))
    client.subscribe("warnings/#", options=mqtt.SubscribeOptions(qos=1), properties=wanted)


def on_subscribe(client, _userdata, _mid, reason_codes, *_):
    if reason_codes[0].value >= 0x80:
        sys.exit(f"refused: {reason_codes[0]}")
    audience = properties(PacketTypes.PUBLISH, ("geofence", "AROUND (2000)"))
    client.publish("warnings/ice", '{"level": 3}', qos=1, properties=audience)


def on_message(client, _userdata, message):
    print(f"got {message.topic} {message.payload.decode()}")
    client.disconnect()


if hasattr(mqtt, "CallbackAPIVersion"):
    client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=mqtt.MQTTv5)
else:
    client = mqtt.Client(protocol=mqtt.MQTTv5)
client.on_connect, client.on_subscribe, client.on_message = on_connect, on_subscribe, on_message
client.connect("127.0.0.1", int(sys.argv[1]), properties=properties(PacketTypes.CONNECT, ("location", "geo:52.5,13.4")))
client.loop_forever()
