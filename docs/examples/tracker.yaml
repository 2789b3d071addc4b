collections:
  customers:
    geofences: {stages: [{categories: [site], filter: "properties.tier == 'gold'"}]}
    distance: 50
    topic: 'fleet/#'
    detect: enter,exit,dwell
    dwell: 600
    properties: [name, tier]
silence:
  vans: {topic: 'fleet/#', after: 60}
