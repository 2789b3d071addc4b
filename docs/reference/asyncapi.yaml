asyncapi: 3.0.0
info:
  title: Hereabouts over MQTT
  version: 5.0.0-SNAPSHOT
  description: |
    The topics, user properties and payloads that Hereabouts adds to MQTT. The operations are those of Hereabouts: you
    subscribe to what it sends, and publish what it receives.

    The headers of a message are its MQTT 5 user properties. A user property that occurs more than once is described as
    an array. If the setting `mqtt.property-prefix` is used, each name begins with that prefix. The schemas also
    describe the user properties of CONNECT, SUBSCRIBE, SUBACK and UNSUBSCRIBE.

    Later versions may add fields and user properties, so ignore those that you do not know.

servers:
  local:
    host: localhost:1883
    protocol: mqtt
    protocolVersion: '5'
    description: The broker that `hereabouts up` starts. MQTT 3 clients can connect too, but have no user properties.

channels:
  geofenceEvents:
    title: Events of geofence collections
    address: $hereabouts/events/{collection}/{event}/{geofence}
    description: Subscribe to `$hereabouts/events/customers/enter/#` for all arrivals in the collection `customers`.
    parameters:
      collection: {description: The name of the collection in the rules.}
      event: {$ref: '#/components/parameters/geofenceEvent'}
      geofence:
        description: The entity id of the geofence, which can have several levels. `+`, `#` and `%` are percent-encoded.
    messages:
      geofenceEvent: {$ref: '#/components/messages/geofenceEvent'}
  silenceEvents:
    title: Events of silence rules
    address: $hereabouts/events/{rule}/{event}
    description: Subscribe to `$hereabouts/events/+/silent` for the silent entities of all rules.
    parameters:
      rule: {description: The name of the silence rule.}
      event: {description: The kind of event., enum: [silent, resumed]}
    messages:
      silenceEvent: {$ref: '#/components/messages/silenceEvent'}
  alarmEvents:
    title: Events of alarms
    address: $hereabouts/events/{alarm}/{event}
    description: Subscribe to `$hereabouts/events/+/raised` for every alarm that is raised.
    parameters:
      alarm: {description: The name of the alarm in the rules.}
      event: {description: The kind of event., enum: [raised, cleared]}
    messages:
      alarmEvent: {$ref: '#/components/messages/alarmEvent'}
  statuses:
    title: Status of neighborhoods
    address: $hereabouts/neighborhoods/{neighborhoodId}
    description: >-
      You receive the status of each of your own neighborhoods when you subscribe, when you resume your session, and
      after each change. A subscription with the geofence `AROUND (id, meters)` has a status too.
    parameters:
      neighborhoodId: {description: 'The name of your subscription. `+`, `#` and `%` are percent-encoded.'}
    messages:
      status: {$ref: '#/components/messages/status'}
  namedEvents:
    title: Named subscriptions with events
    address: hereabouts/in/{name}/{event}/{topic}
    description: If a named subscription has `detect`, each event arrives as a message of its own.
    parameters:
      name: {$ref: '#/components/parameters/subscriptionName'}
      event: {$ref: '#/components/parameters/geofenceEvent'}
      topic: {$ref: '#/components/parameters/topic'}
    messages:
      delivery: {$ref: '#/components/messages/delivery'}
  namedDeliveries:
    title: Named subscriptions
    address: hereabouts/in/{name}/{topic}
    description: A subscription whose user properties are defined in the rules, for clients that cannot send them.
    parameters:
      name: {$ref: '#/components/parameters/subscriptionName'}
      topic: {$ref: '#/components/parameters/topic'}
    messages:
      delivery: {$ref: '#/components/messages/delivery'}
  deliveries:
    title: Receiving on your own topics
    address: '{topic}'
    description: The user properties of your SUBSCRIBE select messages by place and by content.
    parameters:
      topic: {$ref: '#/components/parameters/topic'}
    messages:
      delivery: {$ref: '#/components/messages/delivery'}
  redactedEvents:
    title: Events outside a granted area
    address: '{topic}'
    description: >-
      The message that causes an `exit` or a `cross` is located outside the area of a subscription with `detect`. If
      your grant covers only that area, you receive this replacement, which lacks the original payload and location.
      The `exit` of an entity that was forgotten has the same form, on the topic name of the entity's last fix.
    parameters:
      topic: {$ref: '#/components/parameters/topic'}
    messages:
      redactedEvent: {$ref: '#/components/messages/redactedEvent'}
  publications:
    title: Publishing on your own topics
    address: '{topic}'
    description: You can publish to any topic name that begins neither with `$` nor with `hereabouts/in/`.
    parameters:
      topic: {$ref: '#/components/parameters/topic'}
    messages:
      publication: {$ref: '#/components/messages/publication'}
  locations:
    title: Location of a client
    address: hereabouts/location
    description: The new location is in effect when you receive the PUBACK. No subscriber receives these messages.
    messages:
      location: {$ref: '#/components/messages/location'}

operations:
  sendGeofenceEvent:
    action: send
    channel: {$ref: '#/channels/geofenceEvents'}
    bindings: {mqtt: {qos: 1, retain: false}}
  sendSilenceEvent:
    action: send
    channel: {$ref: '#/channels/silenceEvents'}
    bindings: {mqtt: {qos: 1, retain: false}}
  sendAlarmEvent:
    action: send
    channel: {$ref: '#/channels/alarmEvents'}
    bindings: {mqtt: {qos: 1, retain: false}}
  sendStatus:
    action: send
    channel: {$ref: '#/channels/statuses'}
    bindings: {mqtt: {qos: 0, retain: false}}
  sendNamedEvent:
    action: send
    channel: {$ref: '#/channels/namedEvents'}
  sendNamedDelivery:
    action: send
    channel: {$ref: '#/channels/namedDeliveries'}
  sendDelivery:
    action: send
    channel: {$ref: '#/channels/deliveries'}
  sendRedactedEvent:
    action: send
    channel: {$ref: '#/channels/redactedEvents'}
  receivePublication:
    action: receive
    channel: {$ref: '#/channels/publications'}
  receiveLocation:
    action: receive
    channel: {$ref: '#/channels/locations'}

components:
  parameters:
    topic: {description: 'The topic name that the publisher has chosen, with any number of levels.'}
    subscriptionName: {description: The name of an entry under `subscriptions` in the rules.}
    geofenceEvent: {description: The kind of event., enum: [enter, exit, dwell, cross, inside]}

  messages:
    geofenceEvent:
      title: Geofence event
      summary: An entity has entered, left, stayed in or crossed a geofence of a collection.
      contentType: application/json
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      payload: {$ref: '#/components/schemas/GeofenceEvent'}
      examples:
        - payload:
            event: enter
            entity: van/7
            geofence: site/12
            collection: customers
            rule: customers
            time: '2026-05-04T09:58:10.204Z'
            since: '2026-05-04T09:58:10.204Z'
            location: [13.4248, 52.4869]
            properties: {name: Hermannplatz bakery}
    silenceEvent:
      title: Silence event
      summary: An entity has stopped publishing, or has published again.
      contentType: application/json
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      payload: {$ref: '#/components/schemas/SilenceEvent'}
      examples:
        - payload:
            event: silent
            entity: van/7
            rule: vans
            time: '2026-05-04T09:59:10.215Z'
            since: '2026-05-04T09:58:10.215Z'
            location: [13.4248, 52.4869]
    alarmEvent:
      title: Alarm event
      summary: An alarm has been raised or cleared for an entity.
      contentType: application/json
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      payload: {$ref: '#/components/schemas/AlarmEvent'}
      examples:
        - payload:
            event: raised
            entity: garage/1
            rule: garage-full
            time: '2026-05-04T09:58:10.204Z'
            since: '2026-05-04T09:58:10.204Z'
            payload: {free: 4}
    status:
      title: Neighborhood status
      summary: The state and the size of a neighborhood. With a security file, the details need a permission.
      contentType: application/json
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      payload: {$ref: '#/components/schemas/Status'}
      examples:
        - headers: {neighborhood-id: near}
          payload: {neighborhood: 20990aa91fc9080334571322ccdc9eef, state: resolved, entities: 28, worldVersion: 13}
    delivery:
      title: Delivery
      summary: A message with the payload and the user properties of its publisher, and those that Hereabouts adds.
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      examples:
        - headers: {entity: detector/62, neighborhood-id: near, publication-id: b06cca49ac4bf2de54a8a2f38b2d1961}
    redactedEvent:
      title: Redacted event
      summary: An event whose location you are not allowed to see.
      contentType: application/json
      headers: {$ref: '#/components/schemas/DeliveryProperties'}
      payload: {$ref: '#/components/schemas/RedactedEvent'}
      examples:
        - payload: {event: exit, entity: bus/7, time: '2024-03-01T12:00:00Z'}
    publication:
      title: Publication
      summary: A message with any payload. All user properties are optional, and you can add your own.
      headers: {$ref: '#/components/schemas/PublishProperties'}
      examples:
        - headers: {entity: bus/7, location: POINT (13.4 52.5), event-time: '2024-03-01T12:00:00Z'}
    location:
      title: Location report
      summary: The location of the client that publishes this message.
      headers: {$ref: '#/components/schemas/PublishProperties'}
      payload:
        type: string
        description: >-
          A point as Well-Known Text, as GeoJSON, as a `geo` URI, or as the JSON of the OwnTracks app. An empty payload
          clears the location.
      examples:
        - payload: geo:52.5,13.4

  schemas:
    GeofenceEvent:
      type: object
      required: [event, entity, geofence, collection, time, location, properties]
      properties:
        event:
          type: string
          enum: [enter, exit, dwell, cross, inside]
          description: The kind of event. The key `detect` of the collection selects which kinds are sent.
        entity: {$ref: '#/components/schemas/Entity'}
        geofence: {type: string, description: 'The entity id of the geofence, such as `site/12`.'}
        collection: {type: string, description: The name of the collection.}
        rule: {type: string, description: 'The same name, under the key that all events have since version 4.2.0.'}
        time: {$ref: '#/components/schemas/Time'}
        since: {type: string, format: date-time, description: When the entity entered. A `cross` has no such time.}
        location: {$ref: '#/components/schemas/Position'}
        properties: {$ref: '#/components/schemas/GeofenceProperties'}
        payload:
          type: object
          description: >-
            The fields of the entity's message that the collection lists under `payload`. Absent if the cause of the
            event is a timer, a change of the geofence, or a message outside the collection's `topic`.
        initial:
          type: boolean
          const: true
          description: Present in an `enter` without an earlier position outside, as at a vehicle's first message.
        distance: {type: number, minimum: 0, description: The meters to the center of a moving geofence.}
        reason:
          type: string
          enum: [changed, removed, stale]
          description: >-
            Present if the cause is not a movement of the entity. `changed` means that the geofence was added, moved or
            resized. `removed` means that the entity was forgotten, or that the geofence or its collection is gone or no
            longer applies to it. `stale` means that the position of a moving geofence has become too old.
        erased: {$ref: '#/components/schemas/Erased'}
        replayed: {$ref: '#/components/schemas/Replayed'}
        late: {$ref: '#/components/schemas/Late'}
        until: {$ref: '#/components/schemas/Until'}
    SilenceEvent:
      type: object
      required: [event, entity, rule, time, since]
      properties:
        event:
          type: string
          enum: [silent, resumed]
          description: An entity is `silent` when the rule's time has passed, and has `resumed` with its next message.
        entity: {$ref: '#/components/schemas/Entity'}
        rule: {type: string, description: The name of the silence rule.}
        time: {$ref: '#/components/schemas/Time'}
        since:
          type: string
          format: date-time
          description: When the entity last published before its silence or, with `neverHeard`, when it joined the rule.
        location: {$ref: '#/components/schemas/Position'}
        neverHeard:
          type: boolean
          const: true
          description: Present if the entity is one of the rule's `entities`, and had never published on its `topic`.
    AlarmEvent:
      type: object
      required: [event, entity, rule, time, since]
      properties:
        event: {type: string, enum: [raised, cleared], description: The kind of event.}
        entity: {$ref: '#/components/schemas/Entity'}
        rule: {type: string, description: The name of the alarm.}
        time: {$ref: '#/components/schemas/Time'}
        since:
          type: string
          format: date-time
          description: For `raised`, since when the condition has held. For `cleared`, when the alarm was raised.
        location: {$ref: '#/components/schemas/Position'}
        payload:
          description: >-
            The payload of the message that has raised or cleared the alarm, as JSON or else as a string. It lacks the
            fields that the condition has taken from the entity's latest values. With `test: state`, it has the entity's
            merged values. Absent if that payload is binary or too large.
        collection: {type: string, description: 'The name of the collection, if the alarm has one.'}
        geofence: {type: string, description: 'The entity id of the geofence, if the alarm has a collection.'}
        properties: {$ref: '#/components/schemas/GeofenceProperties'}
        reason:
          type: string
          enum: [left, entered, changed, removed, stale, no-value]
          description: >-
            Present if the alarm was not cleared by its condition. `left` means that the entity has left the geofence,
            and `changed` that the geofence has moved away. `removed` means that the entity was forgotten, or that the
            alarm or the geofence is gone or no longer applies to it. `stale` means that the position of a moving
            geofence has become too old. `entered` means that the entity is no longer `outside` the geofences.
            `no-value` means that a value which the condition reads has been removed.
        held:
          type: string
          format: date-time
          description: In a `cleared` event that a replayed row causes, the time of the last row during the alarm.
        replayed: {$ref: '#/components/schemas/Replayed'}
        late: {$ref: '#/components/schemas/Late'}
        until: {$ref: '#/components/schemas/Until'}
        erased: {$ref: '#/components/schemas/Erased'}
    RedactedEvent:
      type: object
      required: [event, time]
      properties:
        event:
          type: string
          enum: [enter, exit, dwell, cross, inside]
          description: The first event of the message. The user property `detect` lists all of them.
        entity: {$ref: '#/components/schemas/Entity'}
        time: {$ref: '#/components/schemas/Time'}
        reason: {type: string, enum: [removed], description: The entity was forgotten or removed by its feed.}
        replayed: {$ref: '#/components/schemas/Replayed'}
    Status:
      type: object
      required: [neighborhood, state]
      properties:
        neighborhood: {type: string, description: The hash of the descriptor.}
        state:
          type: string
          enum: [resolved, incomplete, outdated]
          description: >-
            `resolved` means that the neighborhood is up to date. `incomplete` means that references are left out,
            because they were deleted or have lost their geometry. The neighborhood can then be empty, because a stage
            with `match` set to `all` or `none` needs all its references. `outdated` means that a change of the world
            model could not be applied. The old entities then stay in effect while Hereabouts tries again.
        entities: {type: integer, minimum: 0, description: The number of entities in the neighborhood.}
        worldVersion:
          type: integer
          description: A version of the world model since which the neighborhood has had these entities.
        missing: {type: array, items: {type: string}, description: The ids of the references that are left out.}
        reason: {type: string, description: Why the neighborhood is `outdated`.}
        warning:
          type: string
          description: A hint, for example about a misspelled category, or a vehicle without a recent position.

    Entity:
      type: string
      description: >-
        The id of the entity that the event is about, such as `van/7`. Its name needs the permission `read-world`, so
        only webhooks and the HTTP API add `entityName` and `geofenceName` to an event.
    Time:
      type: string
      format: date-time
      description: The time of the message, the timer or the change that has caused the event.
    Position:
      type: array
      items: {type: number}
      minItems: 2
      maxItems: 2
      description: The longitude and the latitude of the entity's last position, if it has reported one.
    GeofenceProperties:
      type: object
      additionalProperties: {type: string}
      description: The properties of the geofence that its collection lists under `properties`.
    Replayed: {type: boolean, const: true, description: Present if a replayed message has caused the event.}
    Erased: {type: boolean, const: true, description: Present if the entity was forgotten together with its history.}
    Late: {type: boolean, const: true, description: Present if the message has arrived after a newer one.}
    Until:
      type: string
      format: date-time
      description: In a late event, the time of the entity's next message, which had already arrived.

    # The tables in mqtt.md are generated from the schemas that have x-packet.
    ConnectProperties:
      x-packet: CONNECT
      description: The user properties of a CONNECT.
      type: object
      properties:
        location: {type: string, description: 'The location of the client, such as `POINT (13.4 52.5)`.'}
        event-time:
          type: string
          enum: [always]
          description: With `always`, every message that you receive has an `event-time`.
        upgrade-qos:
          type: string
          enum: ['true', 'false']
          description: With `true`, your session treats QoS 0 messages as if they had been published at QoS 1.
    SubscribeProperties:
      x-packet: SUBSCRIBE
      description: The user properties of a SUBSCRIBE. They apply to all of its topic filters.
      type: object
      properties:
        neighborhood: {type: string, description: The JSON descriptor of the entities that messages must be about.}
        neighborhood-id:
          type: string
          description: Your name for the subscription. The default is a hash of its definition.
        geofence:
          type: string
          description: The area in which messages must be located, such as `CIRCLE (13.4 52.5, 300)`.
        geofence-id: {type: string, description: 'Your name for the subscription, in place of `neighborhood-id`.'}
        content-filter: {type: string, description: 'A condition on the message, such as `payload.speed > 50`.'}
        detect:
          type: string
          description: 'The events to receive, separated by commas: `enter`, `exit`, `dwell`, `cross`, `inside`.'
        dwell: {type: string, description: The seconds from `enter` to `dwell`. Required if `detect` includes `dwell`.}
        hysteresis:
          type: string
          description: The meters that a position must be outside the area to cause an `exit`. The default is 20.
        max-speed:
          type: string
          description: The km/h above which a jump of over 500 m waits for the next fix, or `off`. The default is 300.
    SubackProperties:
      x-packet: SUBACK
      description: The user properties of a SUBACK.
      type: object
      properties:
        entities: {type: string, pattern: '^[0-9]+$', description: The number of entities in the neighborhood.}
    UnsubscribeProperties:
      x-packet: UNSUBSCRIBE
      description: The user properties of an UNSUBSCRIBE.
      type: object
      properties:
        neighborhood-id:
          type: [string, array]
          items: {type: string}
          description: The name of a subscription to remove. You can repeat the property.
        geofence-id: {type: [string, array], items: {type: string}, description: The same as `neighborhood-id`.}
    PublishProperties:
      x-packet: PUBLISH from a client, and wills
      description: The user properties of a PUBLISH from a client, or of a will.
      type: object
      properties:
        entity: {type: string, description: 'The id of the entity that the message is about, such as `detector/62`.'}
        location: {type: string, description: 'The location of the entity or, without `entity`, of the client.'}
        geofence: {type: string, description: "The area in which subscribers must be, such as `ENTITY (district/08)`."}
        event-time:
          type: string
          format: date-time
          description: The time of the measurement in RFC 3339, such as `2024-03-01T12:00:00Z`.
        replayed: {type: string, enum: ['true', 'false'], description: 'With `true`, the message is recorded history.'}
        replay-id:
          type: string
          description: The id of the replay, with which a replayed message replaces those of earlier replays.
        will:
          type: string
          description: With `true`, the message is the will of another broker's client, and no sign of life.
    DeliveryProperties:
      x-packet: PUBLISH to a client
      description: The user properties of a PUBLISH to a client, besides the publisher's own.
      type: object
      properties:
        entity: {type: string, description: The id of the entity that the message is about.}
        location: {type: string, description: 'The location of the message, as published or as read by a rule.'}
        geofence: {type: string, description: The area to which the message is restricted.}
        event-time: {type: string, format: date-time, description: The time of the measurement or of the event.}
        replayed: {type: string, enum: ['true', 'false'], description: 'With `true`, the message is recorded history.'}
        replay-id: {type: string, description: The id of the replay that has sent the message or caused the event.}
        neighborhood-id:
          type: [string, array]
          items: {type: string}
          description: The name of a matching subscription, repeated for each match.
        geofence-id:
          type: [string, array]
          items: {type: string}
          description: The name of a matching subscription with a geofence or a content filter, repeated likewise.
        detect:
          type: [string, array]
          pattern: '^(enter|exit|dwell|cross|inside) '
          items: {type: string, pattern: '^(enter|exit|dwell|cross|inside) '}
          description: An event and the name of its subscription, such as `enter depot`, repeated for each event.
        publication-id:
          type: string
          description: An id for detecting duplicates, if the message has an entity, a location or a geofence.
        messages-lost:
          type: string
          pattern: '^[0-9]+$'
          description: The number of messages that your session has lost since the last such report.
        kafka-topic:
          type: [string, array]
          items: {type: string}
          description: The Kafka topic from which a source has read the message, repeated for each source.
