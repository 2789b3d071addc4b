// A car subscribes to severe warnings from within 500 m and moves, and a sensor publishes one, with MQTT.js.
// usage: node mqtt_js.js PORT
const mqtt = require('mqtt')

async function main(url) {
  const car = await mqtt.connectAsync(url, { protocolVersion: 5 })
  car.on('message', (topic, payload) => {
    console.log(`got ${topic} ${payload}`)
    car.end()
  })
  await car.subscribeAsync('warnings/#', {
    qos: 1,
    properties: { userProperties: { geofence: 'AROUND (500)', 'content-filter': 'payload.level > 2' } },
  })
  // with the PUBACK the geofence has followed
  await car.publishAsync('hereabouts/location', 'POINT (13.4 52.5)', { qos: 1 })

  const sensor = await mqtt.connectAsync(url, {
    protocolVersion: 5,
    properties: { userProperties: { location: 'POINT (13.405 52.5)' } },
  })
  await sensor.publishAsync('warnings/ice', '{"level": 3}', { qos: 1 })
  sensor.end()
}

main(`mqtt://127.0.0.1:${process.argv[2]}`)
