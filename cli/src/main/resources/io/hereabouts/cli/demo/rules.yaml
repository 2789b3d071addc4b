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
silence:
  buses: {topic: 'vehicles/#', after: 15}
