# deploy/docker/try publishes one message to fleet/7, and then waits for the 'silent' event and the history.
silence:
  vans: {topic: 'fleet/#', after: 5}
history:
  vans: {topic: 'fleet/#', keep: 1d}
