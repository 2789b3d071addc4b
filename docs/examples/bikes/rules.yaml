aggregates:
  bikes:
    for: {stages: [{categories: [district]}]}
    members: {stages: [{references: ['{id}'], categories: [station]}]}
    topic: 'readings/station/#'
    fields: {bikes: {sum: payload.bikes}}
alarms:
  few-bikes:
    topic: '$hereabouts/aggregates/bikes/#'
    test: state
    raise: payload.bikes < 5
    clear: payload.bikes > 10
    # The first sum of a district may include only some of its stations, so the alarm waits for 15 seconds.
    for: 15
history:
  stations: {topic: 'readings/station/#'}
  districts: {topic: '$hereabouts/aggregates/bikes/#'}
