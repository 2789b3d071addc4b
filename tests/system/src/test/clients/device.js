// An MQTT client that reads commands as lines of JSON from standard input. It prints a line of JSON in answer to each
// command, and one for each received message. See Device.java.
// Commands: {"do": "subscribe" | "publish", "id", "endpoint", "with"} and {"do": "disconnect"}
'use strict'

const fs = require('fs')
const readline = require('readline')
const mqtt = require('mqtt')

let listener

const emit = what => console.log(JSON.stringify(what))

const options = (id, endpoint, clientId = id) => ({
  protocolVersion: 5, clientId, ca: fs.readFileSync(endpoint.certificate), username: id, password: endpoint.token,
  reconnectPeriod: 0, connectTimeout: 20000
})

async function subscribe ({ id, endpoint, with: session }) {
  const more = { ...options(id, endpoint), clean: session.expirySeconds === 0 }
  if (session.expirySeconds > 0) {
    more.properties = { sessionExpiryInterval: session.expirySeconds }
  }
  if (session.will) {
    const { topic, payload, entity } = session.will
    more.will = { topic, payload, qos: 1, retain: false, properties: { userProperties: { entity } } }
  }
  const client = mqtt.connect(`mqtts://localhost:${endpoint.port}`, more)
  client.on('message', (_topic, payload, packet) => emit({ payload: payload.toString(), retain: packet.retain }))
  const code = await new Promise(resolve => {
    client.once('connect', () => resolve(0))
    client.once('error', error => resolve(error.code))
  })
  client.on('error', () => {}) // a connection that is cut
  if (code !== 0) {
    client.end(true)
    return { connack: code }
  }
  listener = client
  await client.subscribeAsync(session.topicFilter, {
    qos: 1, properties: { userProperties: { neighborhood: session.neighborhood } }
  })
  return { connack: 0 }
}

async function publish ({ id, endpoint, with: { topic, payload, entity, retain } }) {
  const client = await mqtt.connectAsync(`mqtts://localhost:${endpoint.port}`, options(id, endpoint, id + '-publishes'))
  await client.publishAsync(topic, payload, { qos: 1, retain, properties: { userProperties: { entity } } })
  await client.endAsync()
  return {}
}

async function disconnect () {
  await listener.endAsync()
  return {}
}

const actions = { subscribe, publish, disconnect }

readline.createInterface({ input: process.stdin }).on('line', line => {
  const command = JSON.parse(line)
  actions[command.do](command).then(emit, error => emit({ error: String(error) }))
})
