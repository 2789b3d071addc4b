# Ready rules for known formats; see docs/guides/devices.md. The first rule that matches counts.
#
# Apply the whole file, or copy the rules that you need. The console and 'doctor' offer a rule of this file if it reads
# a device's message, and show its comment that begins with "Check". Tests apply each rule to its sample, which consists
# of a topic name and a payload. A rule with 'to' publishes on readings/<entity>, so the publisher needs a grant there.
# In 'fields', null removes a value that has become unknown, whereas a field that the message lacks keeps its value.
publish:
  ## The Things Stack
  # The fields are those of the device's payload formatter, or else the raw payload in Base64. The position is from the
  # formatter too, or else from the registry, unless the device has ever been located. So give a tracker no location in
  # the registry. With 'fixFailed', a tracker repeats its last fix.
  # Sample: v3/farm@ttn/devices/cow-7/up {"end_device_ids": {"device_id": "cow-7"},
  #   "received_at": "2024-03-01T10:15:00.123456789Z",
  #   "uplink_message": {"decoded_payload": {"battery": 80, "latitude": 49.4, "longitude": 8.6}}}
  - topic: 'v3/+/devices/+/up'
    each: >-
      !has(payload.uplink_message) ? []
      : has(payload.uplink_message.decoded_payload) && !(payload.uplink_message.decoded_payload in [{}, null])
      ? [payload.uplink_message.decoded_payload]
      : !has(payload.uplink_message.frm_payload) ? [{}]
      : [{'frm_payload': payload.uplink_message.frm_payload,
      'f_port': has(payload.uplink_message.f_port) ? payload.uplink_message.f_port : 0.0}]
    to: 'readings/lora/{/end_device_ids/device_id}'
    entity: 'lora/{/end_device_ids/device_id}'
    location:
      when: '!has(item.fixFailed) || !bool(item.fixFailed)'
      lon: >-
        position(position(item) == null && size(payload.uplink_message.locations) == 1
        ? payload.uplink_message.locations.user : item).lon
      lat: >-
        position(position(item) == null && size(payload.uplink_message.locations) == 1
        ? payload.uplink_message.locations.user : item).lat
      accuracy: 'position(position(item) == null ? payload.uplink_message.locations.user : item).accuracy'
    time: /received_at
  # The service frm-payload only repeats the position of an uplink, even if that is no new fix.
  # Sample: v3/farm@ttn/devices/cow-7/location/solved {"end_device_ids": {"device_id": "cow-7"},
  #   "received_at": "2024-03-01T10:15:00Z", "location_solved": {"service": "lora-cloud-geolocation-v3",
  #   "location": {"latitude": 49.4, "longitude": 8.6, "accuracy": 30}}}
  - topic: 'v3/+/devices/+/location/solved'
    each: '[payload.location_solved]'
    when: "!has(item.service) || item.service != 'frm-payload'"
    to: 'readings/lora/{/end_device_ids/device_id}/location'
    entity: 'lora/{/end_device_ids/device_id}'
    location: {lon: position(item).lon, lat: position(item).lat, accuracy: position(item).accuracy}
    time: /received_at
    fields: item.location
  # Sample: v3/farm@ttn/devices/cow-7/join
  - {topic: 'v3/+/devices/+/join'}
  # Sample: v3/farm@ttn/devices/cow-7/down/queued
  - {topic: 'v3/+/devices/+/down/#'}
  # Sample: v3/farm@ttn/devices/cow-7/up/normalized
  - {topic: 'v3/+/devices/+/up/normalized'}
  # Sample: v3/farm@ttn/devices/cow-7/service/data
  - {topic: 'v3/+/devices/+/service/data'}

  ## ChirpStack 4
  # The fields and the position are those of the device's codec. Without a codec, 'data' is the raw payload in Base64.
  # Sample: application/17/device/a84041000000b001/event/up {"time": "2024-03-01T10:15:00+00:00",
  #   "object": {"level": 41, "latitude": 49.4, "longitude": 8.6}}
  - topic: 'application/+/device/{eui}/event/up'
    each: >-
      has(payload.object) && payload.object != null && payload.object != {} ? [payload.object]
      : has(payload.data) ? [{'data': payload.data, 'fPort': has(payload.fPort) ? payload.fPort : 0.0}] : [{}]
    to: 'readings/lora/{eui}'
    entity: 'lora/{eui}'
    location:
      when: '!has(item.fixFailed) || !bool(item.fixFailed)'
      lon: position(item).lon
      lat: position(item).lat
      accuracy: position(item).accuracy
    time: /time
  # The battery level is 0 if the device cannot measure it, or has an external power source.
  # Sample: application/17/device/a84041000000b001/event/status {"time": "2024-03-01T10:15:00Z", "margin": 7,
  #   "externalPowerSource": false, "batteryLevel": 80}
  - topic: 'application/+/device/{eui}/event/status'
    to: 'readings/lora/{eui}/status'
    entity: 'lora/{eui}'
    time: /time
    fields:
      batteryLevel: 'has(payload.batteryLevel) && payload.batteryLevel > 0 ? payload.batteryLevel : null'
      externalPowerSource: /externalPowerSource
      margin: /margin
  # Sample: application/17/device/a84041000000b001/event/location {"time": "2024-03-01T10:15:00Z",
  #   "location": {"latitude": 49.4, "longitude": 8.6, "accuracy": 30}}
  - topic: 'application/+/device/{eui}/event/location'
    entity: 'lora/{eui}'
    location: {lon: /location/longitude, lat: /location/latitude, accuracy: /location/accuracy}
    time: /time
  # Check that the rules for up, status and location come first, as this rule matches them.
  # Sample: application/17/device/a84041000000b001/event/txack
  - {topic: 'application/+/device/+/event/+'}
  # Sample: application/17/device/a84041000000b001/command/down
  - {topic: 'application/+/device/+/command/+'}

  ## Teltonika, Codec JSON
  # Set the tracker's data topic to teltonika/%imei%/data. Without satellites, a tracker repeats its last fix.
  # The field 'io' has all elements by their AVL ids.
  # Sample: teltonika/350000000000101/data {"state": {"reported": {"ts": 1709288100000, "latlng": "49.400000,8.600000",
  #   "alt": 110, "ang": 90, "sat": 11, "sp": 41, "evt": 0, "239": 1}}}
  - topic: 'teltonika/{imei}/data'
    to: 'readings/van/{imei}'
    entity: 'van/{imei}'
    locates-client: true
    location:
      when: '!has(payload.state.reported.sat) || payload.state.reported.sat > 0'
      lon: payload.state.reported.latlng.split(',')[1]
      lat: payload.state.reported.latlng.split(',')[0]
    time: /state/reported/ts
    fields:
      speed: /state/reported/sp
      heading: /state/reported/ang
      altitude: /state/reported/alt
      satellites: /state/reported/sat
      ignition: /state/reported/239
      event: /state/reported/evt
      io: /state/reported

  ## Traccar, forwarded positions
  # Set Traccar's forward.topic to traccar. Traccar adds the last fix to an alarm or a heartbeat that has none. So
  # 'item' says whether the fix is old. The message then has the device's time, while the fix keeps its own.
  # Sample: traccar {"device": {"uniqueId": "401"}, "position": {"fixTime": "2024-03-01T10:15:00.000+00:00",
  #   "deviceTime": "2024-03-01T10:15:02.000+00:00", "serverTime": "2024-03-01T10:15:03.000+00:00",
  #   "valid": true, "latitude": 49.4, "longitude": 8.6, "accuracy": 0, "speed": 22, "course": 90, "attributes": {}}}
  - topic: traccar
    each: >-
      [has(payload.position.deviceTime) && has(payload.position.serverTime)
      && timestamp(payload.position.fixTime.replace('+0000', 'Z')) + duration('30s') < timestamp(
      (payload.position.deviceTime < payload.position.serverTime ? payload.position.deviceTime
      : payload.position.serverTime).replace('+0000', 'Z'))]
    to: 'readings/vehicle/{/device/uniqueId}'
    entity: 'vehicle/{/device/uniqueId}'
    location:
      when: payload.position.valid
      lon: /position/longitude
      lat: /position/latitude
      accuracy: /position/accuracy
      time: /position/fixTime
    time: 'item ? payload.position.deviceTime : payload.position.fixTime'
    fields:
      knots: 'item ? null : payload.position.speed'
      heading: 'item ? null : payload.position.course'
      attributes: /position/attributes
      deviceTime: /position/deviceTime

  ## flespi
  # Sample: flespi/message/gw/devices/500001 {"ident": "501", "timestamp": 1709288100, "position.latitude": 49.4,
  #   "position.longitude": 8.6, "position.speed": 41, "position.direction": 90}
  - topic: 'flespi/message/gw/devices/#'
    to: 'readings/van/{/ident}'
    entity: 'van/{/ident}'
    location:
      when: "!('position.valid' in payload) || payload['position.valid']"
      lon: /position.longitude
      lat: /position.latitude
      accuracy: "'position.accuracy' in payload ? payload['position.accuracy'] : 0"
      time: "'position.timestamp' in payload ? payload['position.timestamp'] : payload.timestamp"
    time: /timestamp
    fields: {speed: /position.speed, heading: /position.direction, parameters: payload}

  ## flespi, lists of messages
  # Sample: messages/501 [{"ident": "501", "timestamp": 1709288100, "position.latitude": 49.4,
  #   "position.longitude": 8.6, "position.speed": 41, "position.direction": 90}]
  - topic: 'messages/+'
    each: payload
    to: 'readings/van/{item.ident}'
    entity: 'van/{item.ident}'
    location:
      when: "!('position.valid' in item) || item['position.valid']"
      lon: item['position.longitude']
      lat: item['position.latitude']
      accuracy: "'position.accuracy' in item ? item['position.accuracy'] : 0"
      time: "'position.timestamp' in item ? item['position.timestamp'] : item.timestamp"
    time: item.timestamp
    fields: {speed: "item['position.speed']", heading: "item['position.direction']", parameters: item}

  ## OwnTracks
  # The rule cannot read encrypted payloads. A phone that has stopped often sends no 'vel' and no 'cog'.
  # Check "entity": if a user has several devices, write phone/{user}/{device}.
  # Sample: owntracks/ann/pixel {"_type": "location", "lat": 49.4, "lon": 8.6, "acc": 12, "tst": 1709288100,
  #   "batt": 80, "vel": 4, "cog": 90, "alt": 110}
  - topic: 'owntracks/{user}/{device}'
    each: "payload['_type'] == 'location' ? [payload] : []"
    to: 'readings/phone/{user}/{device}'
    entity: 'phone/{user}'
    locates-client: true
    location: {lon: /lon, lat: /lat, accuracy: /acc}
    time: /tst
    fields:
      battery: 'payload.batt >= 0 ? payload.batt : null'
      speed: 'has(payload.vel) && payload.vel >= 0 ? payload.vel : null'
      heading: 'has(payload.cog) && payload.cog >= 0 ? payload.cog : null'
      altitude: 'has(payload.alt) ? dyn(double(payload.alt)) : null'
  # The longer topic names have commands, and the positions of places.
  # Sample: owntracks/ann/pixel/waypoint
  - {topic: 'owntracks/+/+/+'}

  ## Helsinki's high-frequency positioning
  # As in the feed, 'delay' is negative if the vehicle is late.
  # Sample: /hfp/v2/journey/ongoing/vp/bus/0018/00640/1057/1 {"VP": {"desi": "57", "tst": "2024-03-01T10:15:00.000Z",
  #   "lat": 49.4, "long": 8.6, "spd": 8.5, "hdg": 90, "dl": -20}}
  - topic: '/hfp/v2/+/ongoing/vp/+/{operator}/{vehicle}/#'
    to: 'readings/vehicle/{operator}/{vehicle}'
    entity: 'vehicle/{operator}/{vehicle}'
    location: {lon: /VP/long, lat: /VP/lat}
    time: /VP/tst
    fields: {line: /VP/desi, speed: /VP/spd, heading: /VP/hdg, delay: /VP/dl}
  # Check that the rule for vehicle positions comes first, as this rule matches them.
  # Sample: /hfp/v2/journey/ongoing/doo/bus/0018/00640/1057/1
  - {topic: '/hfp/v2/#'}
  # Sample: /hfp/v1/journey/ongoing/bus/0018/00640/1057/1 {"VP": {"tst": "2024-03-01T10:15:00Z", "lat": 49.4,
  #   "long": 8.6}}
  - topic: '/hfp/v1/journey/+/+/{operator}/{vehicle}/#'
    entity: 'vehicle/{operator}/{vehicle}'
    location: {lon: /VP/long, lat: /VP/lat}
    time: /VP/tst

  ## GTFS Realtime, vehicle positions
  # Check "to" and "entity": if you have several feeds, add the name of the feed, because their ids can be equal.
  # Sample in Base64: /gtfsrt/vp/town/bus CgsKAzIuMBik1YavBhInCgExIiIKAyoBORIUDZqZRUIVmpkJQR0AALRCLQAAIEFCBQoDODAx
  - topic: '/gtfsrt/vp/#'
    format: gtfs-realtime
    each: /entity
    when: has(item.vehicle) && !(has(item.is_deleted) && item.is_deleted)
    to: >-
      readings/bus/{has(item.vehicle.vehicle) && has(item.vehicle.vehicle.id) && item.vehicle.vehicle.id != ''
      ? item.vehicle.vehicle.id : item.id}
    entity: >-
      bus/{has(item.vehicle.vehicle) && has(item.vehicle.vehicle.id) && item.vehicle.vehicle.id != ''
      ? item.vehicle.vehicle.id : item.id}
    location: {lon: item.vehicle.position.longitude, lat: item.vehicle.position.latitude}
    time: >-
      has(item.vehicle.timestamp) && item.vehicle.timestamp > 0 ? item.vehicle.timestamp
      : has(payload.header.timestamp) && payload.header.timestamp > 0 ? payload.header.timestamp : arrival
    fields:
      speed: 'has(item.vehicle.position.speed) && item.vehicle.position.speed >= 0 ? item.vehicle.position.speed : null'
      heading: 'has(item.vehicle.position.bearing) ? item.vehicle.position.bearing : null'
      route: 'has(item.vehicle.trip) && has(item.vehicle.trip.route_id) ? item.vehicle.trip.route_id : null'

  ## GBFS 2 and 3, stations
  # The rules for GBFS also read version 1, and the many feeds that write Booleans as 0 and 1, or numbers as strings.
  # Check "to" and "entity": if you have several feeds, add the name of the feed, because their ids can be equal.
  # Sample: gbfs/town/station_status {"last_updated": 1709288100, "data": {"stations": [{"station_id": "7",
  #   "num_bikes_available": 4, "num_docks_available": 11, "is_renting": true, "last_reported": 1709280000}]}}
  - topic: 'gbfs/+/station_status'
    each: /data/stations
    to: 'readings/station/{item.station_id}'
    entity: 'station/{item.station_id}'
    time: 'has(payload.last_updated) && !(payload.last_updated in [null, 0]) ? payload.last_updated : arrival'
    fields:
      bikes: 'double(has(item.num_bikes_available) ? item.num_bikes_available : item.num_vehicles_available)'
      docks: double(item.num_docks_available)
      renting: bool(item.is_renting)

  ## GBFS 2 and 3, shared vehicles
  # Check the number of entities: for privacy, a feed gives a vehicle a new id after each trip.
  # Sample: gbfs/town/free_bike_status {"last_updated": 1709288100, "data": {"bikes": [{"bike_id": "b1", "lat": 49.4,
  #   "lon": 8.6, "is_reserved": false, "is_disabled": false, "current_range_meters": 4100}]}}
  - topic: 'gbfs/+/free_bike_status'
    each: /data/bikes
    to: 'readings/bike/{item.bike_id}'
    entity: 'bike/{item.bike_id}'
    location: {lon: item.lon, lat: item.lat}
    time: >-
      has(item.last_reported) && !(item.last_reported in [null, 0]) ? item.last_reported
      : has(payload.last_updated) && !(payload.last_updated in [null, 0]) ? payload.last_updated : arrival
    fields:
      range: >-
        has(item.current_range_meters) && item.current_range_meters != null
        ? dyn(double(item.current_range_meters)) : null
      reserved: bool(item.is_reserved)
      disabled: bool(item.is_disabled)
  # Check the number of entities: for privacy, a feed gives a vehicle a new id after each trip.
  # Sample: gbfs/town/vehicle_status {"last_updated": "2024-03-01T11:15:00+01:00", "data": {"vehicles": [{"vehicle_id":
  #   "b1", "lat": 49.4, "lon": 8.6, "is_reserved": false, "is_disabled": false, "current_range_meters": 4100}]}}
  - topic: 'gbfs/+/vehicle_status'
    each: /data/vehicles
    to: 'readings/bike/{item.vehicle_id}'
    entity: 'bike/{item.vehicle_id}'
    location: {lon: item.lon, lat: item.lat}
    time: >-
      has(item.last_reported) && !(item.last_reported in [null, 0]) ? item.last_reported
      : has(payload.last_updated) && !(payload.last_updated in [null, 0]) ? payload.last_updated : arrival
    fields:
      range: >-
        has(item.current_range_meters) && item.current_range_meters != null
        ? dyn(double(item.current_range_meters)) : null
      reserved: bool(item.is_reserved)
      disabled: bool(item.is_disabled)

  ## GeoJSON features
  # Check "to" and "entity": if you have several feeds, add the name of the feed, because their ids can be equal.
  # Sample: geojson/roadworks {"type": "FeatureCollection", "features": [{"type": "Feature", "id": "r1",
  #   "geometry": {"type": "Point", "coordinates": [8.6, 49.4]}, "properties": {"lanes": 1}}]}
  - topic: 'geojson/+'
    each: /features
    to: >-
      readings/feature/{has(item.id) && item.id != null ? item.id : has(item.properties.id) ? item.properties.id
      : has(item.properties.ID) ? item.properties.ID : has(item.properties.guid) ? item.properties.guid
      : has(item.properties.OBJECTID) ? item.properties.OBJECTID : item.properties.id}
    entity: >-
      feature/{has(item.id) && item.id != null ? item.id : has(item.properties.id) ? item.properties.id
      : has(item.properties.ID) ? item.properties.ID : has(item.properties.guid) ? item.properties.guid
      : has(item.properties.OBJECTID) ? item.properties.OBJECTID : item.properties.id}
    location: {geometry: item.geometry}
    fields: 'has(item.properties) && item.properties != null ? item.properties : {}'

  ## Digitraffic, AIS
  # In AIS, the speed 102.3 and the course 360 mean that the value is unknown.
  # Sample: vessels-v2/230999001/location {"time": 1709288100, "sog": 10.2, "cog": 90, "navStat": 0, "lon": 8.6,
  #   "lat": 49.4}
  - topic: 'vessels-v2/{mmsi}/location'
    to: 'readings/ship/{mmsi}'
    entity: 'ship/{mmsi}'
    location: {lon: /lon, lat: /lat}
    time: /time
    fields:
      knots: 'payload.sog < 102.3 ? payload.sog : null'
      heading: 'payload.cog < 360 ? payload.cog : null'
      status: /navStat
  # Sample: vessels-v2/230999001/metadata {"name": "AURORA"}
  - {topic: 'vessels-v2/{mmsi}/metadata', entity: 'ship/{mmsi}'}
  # Sample: vessels-v2/status
  - {topic: 'vessels-v2/status'}

  ## NMEA 0183, RMC sentences
  # Each RMC sentence of a payload gives a publication. The rule does not verify checksums. The mode N means no fix.
  # Sample: nmea/ferry1 $GNRMC,101500.00,A,4924.000,N,00836.000,E,4.1,90.0,010324,,,A*7B
  - topic: 'nmea/{ship}'
    each: "text.split('RMC,')"
    when: "size(item.split(',')) > 8 && !item.split(',')[0].contains('$') && item.split(',')[1] in ['A', 'V']"
    to: 'readings/ship/{ship}'
    entity: 'ship/{ship}'
    locates-client: true
    location:
      when: item.split(',')[1] == 'A' && !(size(item.split(',')) > 11 && item.split(',')[11].startsWith('N'))
      lon: >-
        (double(item.split(',')[4].substring(0, 3)) + double(item.split(',')[4].substring(3)) / 60.0)
        * (item.split(',')[5] == 'W' ? -1.0 : 1.0)
      lat: >-
        (double(item.split(',')[2].substring(0, 2)) + double(item.split(',')[2].substring(2)) / 60.0)
        * (item.split(',')[3] == 'S' ? -1.0 : 1.0)
    time: >-
      '20' + item.split(',')[8].substring(4) + '-' + item.split(',')[8].substring(2, 4) + '-'
      + item.split(',')[8].substring(0, 2) + 'T' + item.substring(0, 2) + ':' + item.substring(2, 4) + ':'
      + item.split(',')[0].substring(4) + 'Z'
    fields:
      knots: "item.split(',')[1] == 'A' && item.split(',')[6] != '' ? dyn(double(item.split(',')[6])) : null"
      heading: "item.split(',')[1] == 'A' && item.split(',')[7] != '' ? dyn(double(item.split(',')[7])) : null"

  ## Meshtastic, JSON
  # Firmware 2.8 has removed JSON; see the next rule.
  # Chat is left out, and so are waypoints, which have the key 'expire' and the position of another place. Each gateway
  # sends its own copy of a packet, with its own 'timestamp'. A channel can blur positions to 10 to 19 bits.
  # Sample: msh/EU_868/2/json/LongFast/!0badc0de {"from": 3000000101, "id": 77, "type": "position",
  #   "timestamp": 1709288103, "payload": {"latitude_i": 494000000, "longitude_i": 86000000, "time": 1709288100}}
  - topic: '{root...}/2/json/+/+'
    each: "payload.type in ['position', 'telemetry'] && !has(payload.payload.expire) ? [payload.payload] : []"
    to: 'readings/node/{/from}/{/type}'
    entity: 'node/{/from}'
    location:
      when: '!has(item.precision_bits) || item.precision_bits >= 10'
      lon: item.longitude_i / 1e7
      lat: item.latitude_i / 1e7
      accuracy: >-
        has(item.precision_bits) && item.precision_bits < 20
        ? 23345 / [1, 2, 4, 8, 16, 32, 64, 128, 256, 512][int(item.precision_bits) - 10] : 0
    time: 'has(item.timestamp) ? item.timestamp : has(item.time) ? item.time : payload.timestamp'
    message-id: /id

  ## Meshtastic, Protocol Buffers
  # Turn off the gateway's setting mqtt.encryption_enabled, because the rule cannot read encrypted packets.
  # Check that the gateway's JSON is off, or has no rule, because each packet would be read twice.
  # Sample in Base64: msh/EU_868/2/e/LongFast/!0badc0de CiQNZV7QsiITCAMSDw2A13EdFYBBIAUlpKrhZTVNAAAAPaeq4WU=
  - topic: '{root...}/2/e/+/+'
    format: meshtastic
    each: 'has(payload.payload) ? [payload.payload] : []'
    to: 'readings/node/{/from}/{/type}'
    entity: 'node/{/from}'
    location:
      when: '!has(item.precision_bits) || item.precision_bits >= 10'
      lon: item.longitude_i / 1e7
      lat: item.latitude_i / 1e7
      accuracy: >-
        has(item.precision_bits) && item.precision_bits < 20
        ? 23345 / [1, 2, 4, 8, 16, 32, 64, 128, 256, 512][int(item.precision_bits) - 10] : 0
    time: 'has(item.timestamp) ? item.timestamp : has(item.time) ? item.time : payload.timestamp'
    message-id: /id

  ## SenML, JSON
  # Each sensor and time of a pack gives one publication. A time below 2^28 is relative to the arrival.
  # Check "entity": if a pack can be about several devices, write box/{box}/{item.senml.name}.
  # Sample: senml/box1 [{"bt": 1709288160, "t": -60, "u": "%RH", "v": 41}, {"t": -60, "u": "lon", "v": 8.6},
  #   {"t": -60, "u": "lat", "v": 49.4}]
  - topic: 'senml/{box}'
    format: senml
    each: payload
    to: "readings/box/{box}/{item.senml.name == '' ? 'values' : item.senml.name}"
    entity: 'box/{box}'
    location: {lon: position(item).lon, lat: position(item).lat}
    time: 'item.senml.time < 268435456 ? arrival + item.senml.time : item.senml.time'

  ## SenML, CBOR
  # Check "entity": if a pack can be about several devices, write box/{box}/{item.senml.name}.
  # Sample in Base64: senml-cbor/box1 hKMiGmXhqqQBYyVSSAIYKaIBY0NlbAIUogFjbG9uAvtAITMzMzMzM6IBY2xhdAL7QEizMzMzMzM=
  - topic: 'senml-cbor/{box}'
    format: senml
    each: payload
    to: "readings/box/{box}/{item.senml.name == '' ? 'values' : item.senml.name}"
    entity: 'box/{box}'
    location: {lon: position(item).lon, lat: position(item).lat}
    time: 'item.senml.time < 268435456 ? arrival + item.senml.time : item.senml.time'

  ## Zigbee2MQTT
  # A friendly name may contain '/', so the exceptions come first. The time needs the setting advanced.last_seen.
  # Keep the setting advanced.output at json, or else each attribute becomes an entity.
  # Sample: zigbee2mqtt/bridge/state
  - {topic: 'zigbee2mqtt/bridge/#'}
  # Sample: zigbee2mqtt/hall/lamp/set
  - {topic: 'zigbee2mqtt/{name...}/set'}
  # Sample: zigbee2mqtt/lamp/set/state
  - {topic: 'zigbee2mqtt/{name...}/set/+'}
  # Sample: zigbee2mqtt/lamp/get
  - {topic: 'zigbee2mqtt/{name...}/get'}
  # Sample: zigbee2mqtt/lamp/get/state
  - {topic: 'zigbee2mqtt/{name...}/get/+'}
  # Sample: zigbee2mqtt/lamp {"state": "ON", "last_seen": "2024-03-01T10:15:00.000Z"}
  - {topic: 'zigbee2mqtt/{name}', entity: 'zigbee/{name}', time: /last_seen}
  # Sample: zigbee2mqtt/hall/lamp/availability {"state": "online"}
  - {topic: 'zigbee2mqtt/{name...}/availability', entity: 'zigbee/{name}'}
  # Sample: zigbee2mqtt/hall/button/action single
  - {topic: 'zigbee2mqtt/{name...}/action', entity: 'zigbee/{name}'}
  # Check that the rules for bridge/#, /set, /get, /availability and /action come first, as this rule matches them.
  # Sample: zigbee2mqtt/hall/lamp {"state": "ON", "last_seen": 1709288100000}
  - {topic: 'zigbee2mqtt/{name...}', entity: 'zigbee/{name}', time: /last_seen}

  ## Tasmota
  # A meter with several channels sends lists, which are only in the field 'sensors'.
  # Check "time-zone": it must be the zone that is set in the device.
  # Sample: tele/plug/SENSOR {"Time": "2024-03-01T11:15:00", "ENERGY": {"Total": 81.5, "Power": 41}}
  - topic: 'tele/{device}/SENSOR'
    to: 'readings/sensor/{device}'
    entity: 'sensor/{device}'
    time: /Time
    time-zone: '+01:00'
    fields: {power: double(payload.ENERGY.Power), energy: double(payload.ENERGY.Total), sensors: payload}
  # Check that the rule for SENSOR comes first, as this rule matches it.
  # Sample: tele/plug/LWT Offline
  - {topic: 'tele/{device}/#', entity: 'sensor/{device}'}
  # Sample: stat/plug/POWER ON
  - {topic: 'stat/{device}/#', entity: 'sensor/{device}'}
  # Sample: cmnd/plug/POWER ON
  - {topic: 'cmnd/#'}
  # Sample: tasmota/discovery/0200000000A1/config
  - {topic: 'tasmota/discovery/#'}

  ## Sensor.Community
  # The firmware posts this JSON over HTTP. The field 'values' also has the sensors that the rule does not name.
  # Without a fix, a GPS receiver gives its last position, or else -200.
  # Sample: airrohr/9900081 {"esp8266id": "9900081", "sensordatavalues": [{"value_type": "SDS_P1", "value": "41.00"},
  #   {"value_type": "SDS_P2", "value": "7.10"}, {"value_type": "temperature", "value": "20.50"},
  #   {"value_type": "humidity", "value": "61.00"}, {"value_type": "BMP_pressure", "value": "101300"},
  #   {"value_type": "SCD30_co2_ppm", "value": "420"}, {"value_type": "DNMS_noise_LAeq", "value": "55.10"},
  #   {"value_type": "GPS_lat", "value": "49.400000"}, {"value_type": "GPS_lon", "value": "8.600000"},
  #   {"value_type": "GPS_timestamp", "value": "2024-03-01T10:15:00.000"}]}
  - topic: 'airrohr/+'
    to: 'readings/air/{/esp8266id}'
    entity: 'air/{/esp8266id}'
    location:
      when: double(lookup(payload.sensordatavalues, 'value_type', 'GPS_lat').value) != -200.0
      lon: lookup(payload.sensordatavalues, 'value_type', 'GPS_lon').value
      lat: lookup(payload.sensordatavalues, 'value_type', 'GPS_lat').value
      time: lookup(payload.sensordatavalues, 'value_type', 'GPS_timestamp').value + 'Z'
    time: arrival
    fields:
      pm10: >-
        double(lookup(payload.sensordatavalues, 'value_type',
        ['SDS_P1', 'PMS_P1', 'SPS30_P1', 'HPM_P1', 'NPM_P1', 'IPS_P1']).value)
      pm25: >-
        double(lookup(payload.sensordatavalues, 'value_type',
        ['SDS_P2', 'PMS_P2', 'SPS30_P2', 'HPM_P2', 'NPM_P2', 'IPS_P2']).value)
      temperature: >-
        double(lookup(payload.sensordatavalues, 'value_type',
        ['temperature', 'BME280_temperature', 'BMP280_temperature', 'BMP_temperature', 'HTU21D_temperature',
        'SHT3X_temperature', 'DS18B20_temperature', 'SCD30_temperature']).value)
      humidity: >-
        double(lookup(payload.sensordatavalues, 'value_type',
        ['humidity', 'BME280_humidity', 'HTU21D_humidity', 'SHT3X_humidity', 'SCD30_humidity']).value)
      co2: double(lookup(payload.sensordatavalues, 'value_type', 'SCD30_co2_ppm').value)
      noise: double(lookup(payload.sensordatavalues, 'value_type', 'DNMS_noise_LAeq').value)
      pascals: >-
        double(lookup(payload.sensordatavalues, 'value_type',
        ['BME280_pressure', 'BMP280_pressure', 'BMP_pressure']).value)
      values: /sensordatavalues

  ## TeslaMate
  # Sample: teslamate/cars/1/location {"latitude": 49.4, "longitude": 8.6}
  - {topic: 'teslamate/cars/{car}/location', entity: 'tesla/{car}', location: {lon: /longitude, lat: /latitude}}
  # Sample: teslamate/cars/1/speed 41
  - topic: 'teslamate/cars/{car}/speed'
    to: 'readings/tesla/{car}/speed'
    entity: 'tesla/{car}'
    fields: {speed: "text == '' ? 0.0 : double(text)"}
  # A parked car sends no speed, or only clears the retained one, so its state must set the speed to 0.
  # Sample: teslamate/cars/1/state online
  - topic: 'teslamate/cars/{car}/state'
    each: "text == 'driving' ? [{'state': text}] : [{'state': text, 'speed': 0}]"
    to: 'readings/tesla/{car}/speed'
    entity: 'tesla/{car}'
  # Sample: teslamate/cars/1/battery_level 80
  - topic: 'teslamate/cars/{car}/battery_level'
    to: 'readings/tesla/{car}/battery'
    entity: 'tesla/{car}'
    fields: {battery: "text == '' ? null : dyn(double(text))"}
  # Check that the rules for location, speed, state and battery_level come first, as this rule matches them.
  # Sample: teslamate/cars/1/odometer 4100
  - {topic: 'teslamate/cars/{car}/#', entity: 'tesla/{car}'}

  ## A position in a string
  # Inaccurate fixes are no locations.
  # Sample: pos/7 {"pos": "49.4,8.6", "ts": "20240301101500", "acc": 5}
  - topic: 'pos/{id}'
    entity: 'van/{id}'
    locates-client: true
    location:
      when: payload.acc < 100
      lat: payload.pos.split(',')[0]
      lon: payload.pos.split(',')[1]
      accuracy: /acc
    time: /ts

  ## Traccar Client, OsmAnd protocol
  # Version 9 of the app posts JSON, in which -1 means unknown. Other versions post a form or a query.
  # Sample: osmand/ann {"id": "48241179", "timestamp": "1709288100", "lat": "49.4", "lon": "8.6", "speed": "4.1",
  #   "bearing": "90.0", "accuracy": "12.0", "batt": "80.0"}
  - topic: 'osmand/{phone}'
    each: '[has(payload.location) && type(payload.location) == map ? payload.location : payload]'
    to: 'readings/phone/{phone}'
    entity: 'phone/{phone}'
    location:
      when: "!has(item.valid) || item.valid in [true, 1, 'true', '1']"
      lon: "has(item.coords) ? item.coords.longitude : has(item.location) ? item.location.split(',')[1] : item.lon"
      lat: "has(item.coords) ? item.coords.latitude : has(item.location) ? item.location.split(',')[0] : item.lat"
      accuracy: 'has(item.coords) ? item.coords.accuracy : item.accuracy'
    time: item.timestamp
    fields:
      knots: >-
        has(item.coords) ? (item.coords.speed < 0 ? null : dyn(item.coords.speed * 1.94384))
        : has(item.speed) ? dyn(double(item.speed)) : null
      battery: >-
        has(item.coords) ? (item.battery.level < 0 ? null : dyn(item.battery.level * 100.0)) : dyn(double(item.batt))
      alarm: "has(item.alarm) ? item.alarm : has(item.extras) && has(item.extras.alarm) ? item.extras.alarm : ''"

  ## ESPHome
  # These rules are last, because their topic names begin with any name.
  # Sample: homeassistant/sensor/porch/temperature/config
  - {topic: 'homeassistant/#'}
  # Sample: esphome/discover/porch
  - {topic: 'esphome/discover/#'}
  # Sample: porch/sensor/temperature/state 21.5
  - {topic: '{node}/sensor/+/state', entity: 'sensor/{node}'}
  # Sample: porch/binary_sensor/door/state ON
  - {topic: '{node}/binary_sensor/+/state', entity: 'sensor/{node}'}
  # Sample: porch/switch/light/state ON
  - {topic: '{node}/switch/+/state', entity: 'sensor/{node}'}
  # Sample: porch/number/offset/state 0.5
  - {topic: '{node}/number/+/state', entity: 'sensor/{node}'}
