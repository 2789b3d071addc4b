collections:
  customers: {geofences: {stages: [{categories: [site]}]}, distance: 50, properties: [name]}
webhooks:
  dispatch: {events: 'customers/enter/#', url: 'http://127.0.0.1:8099/arrivals'}
