# The tracker file of docker-compose.yml; see docs/guides/tracker.md. Trackers reload it while they run.
#
# collections:
#   customers:
#     geofences: {stages: [{categories: [site]}]}
#     distance: 50
#     topic: 'fleet/#'
#     detect: enter,exit
# silence:
#   vans: {topic: 'fleet/#', after: 300}
collections: {}
