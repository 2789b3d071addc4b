# Rules for common devices; see docs/guides/devices.md. The first rule that matches counts.
publish:
  # Tasmota: readings, will and results. Commands on cmnd/# get no entity.
  - {topic: 'tele/{device}/#', entity: 'sensor/{device}'}
  - {topic: 'stat/{device}/#', entity: 'sensor/{device}'}

  # Zigbee2MQTT: a friendly name may contain '/', so the exceptions come first.
  - {topic: 'zigbee2mqtt/bridge/#'}
  - {topic: 'zigbee2mqtt/{name...}/set'}
  - {topic: 'zigbee2mqtt/{name...}/set/+'}
  - {topic: 'zigbee2mqtt/{name...}/get'}
  - {topic: 'zigbee2mqtt/{name...}/get/+'}
  - {topic: 'zigbee2mqtt/{name...}/availability', entity: 'zigbee/{name}'}
  - {topic: 'zigbee2mqtt/{name...}', entity: 'zigbee/{name}'}

  # OwnTracks: its will is on the same topic, and has no position.
  - topic: 'owntracks/{user}/{device}'
    entity: 'phone/{user}'
    location: {lon: /lon, lat: /lat, accuracy: /acc}
    time: /tst

  # A GPS tracker that sends {"pos": "48.1,11.5", "ts": "20240301101500", "acc": 5}. Inaccurate fixes are no locations.
  - topic: 'gps/{id}'
    entity: 'van/{id}'
    location:
      when: payload.acc < 100
      lat: payload.pos.split(',')[0]
      lon: payload.pos.split(',')[1]
      accuracy: /acc
    time: /ts

  # The Things Stack, forwarded by an MQTT bridge. The position is from the device's payload formatter.
  - topic: 'v3/+/devices/+/up'
    entity: 'lora/{/end_device_ids/device_id}'
    location:
      lon: /uplink_message/decoded_payload/longitude
      lat: /uplink_message/decoded_payload/latitude
    time: /received_at

  # Helsinki's buses and trams (high-frequency positioning, version 1)
  - topic: '/hfp/v1/journey/+/+/{operator}/{vehicle}/#'
    entity: 'vehicle/{operator}/{vehicle}'
    location: {lon: /VP/long, lat: /VP/lat}
    time: /VP/tst

  # ESPHome: last, since its topics begin with any name.
  - {topic: '{node}/sensor/+/state', entity: 'sensor/{node}'}
  - {topic: '{node}/binary_sensor/+/state', entity: 'sensor/{node}'}
