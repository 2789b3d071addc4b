# docker/try publishes one fix below fleet/, and waits for this rule's event.
silence:
  vans: {topic: 'fleet/#', after: 5}
