# The rules of the demo. Only buses publish on vehicles/#, so a detector never enters a site.
collections:
  stops:
    geofences: {stages: [{categories: [site/stop]}]}
    distance: 25
    topic: 'vehicles/#'
    properties: [name]
  depot:
    geofences: {stages: [{categories: [site/depot]}]}
    hysteresis: 5
    topic: 'vehicles/#'
    properties: [name]
  bunching:
    geofences: {moving: 'bus/*'}
    distance: 50
    hysteresis: 50
    topic: 'vehicles/#'
    detect: enter,exit,dwell
    dwell: 30
aggregates:
  flow:
    for: {stages: [{categories: [road/major, road/minor]}]}
    members: {stages: [{references: ['{id}'], categories: [detector], where: {relation: dwithin, distance: 5}}]}
    fields:
      speed: {mean: payload.speed, weight: payload.vehicles}
alarms:
  # An empty road has no speed, which also clears the alarm.
  jam:
    topic: '$hereabouts/aggregates/flow/#'
    test: state
    raise: payload.speed < 15
    clear: payload.speed > 20
  # A bus sets this field when it has received the retained message of roadworks.
  roadworks: {topic: 'vehicles/#', test: state, raise: payload.near_roadworks}
silence:
  buses: {topic: 'vehicles/#', after: 15}
history:
  town: {keep: 1d}
  roads: {topic: '$hereabouts/aggregates/flow/#', keep: 1d}
