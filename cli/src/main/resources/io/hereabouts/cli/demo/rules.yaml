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
silence:
  buses: {topic: 'vehicles/#', after: 15}
history:
  town: {keep: 1d}
