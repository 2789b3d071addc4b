# deploy/docker/try publishes one message to fleet/7, and then waits for the 'silent' event of this rule.
silence:
  vans: {topic: 'fleet/#', after: 5}
