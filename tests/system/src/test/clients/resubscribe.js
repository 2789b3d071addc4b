// Subscribes to many topics one by one, and cuts the connection, so that MQTT.js reconnects and subscribes again by
// itself. Then publishes on each topic, and exits when all messages have arrived.
// Usage: node resubscribe.js PORT PROTOCOL_LEVEL TOPICS
'use strict';

const {once} = require('events');
const mqtt = require('mqtt');

const [port, protocolVersion, count] = process.argv.slice(2).map(Number);
const url = `mqtt://127.0.0.1:${port}`;
const topics = Array.from({length: count}, (_, i) => `resubscribe/${protocolVersion}/${i}`);

/** Resolves when the function has returned true for an event. */
function until(client, event, isDone) {
  return new Promise((resolve) => client.on(event, (first) => isDone(first) && resolve()));
}

async function run() {
  const client = await mqtt.connectAsync(url, {protocolVersion});
  await Promise.all(topics.map((topic) => client.subscribeAsync(topic, {qos: 1})));
  client.stream.destroy();
  await once(client, 'close');
  client.on('close', () => fail('the edge has closed the second connection'));
  let answered = 0;
  await until(client, 'packetreceive', ({cmd, granted}) => cmd === 'suback' && (answered += granted.length) === count);

  const received = new Set();
  const complete = until(client, 'message', (topic) => received.add(topic).size === count);
  const publisher = await mqtt.connectAsync(url, {protocolVersion});
  topics.forEach((topic) => publisher.publish(topic, 'x'));
  await complete;
  console.log(`received on ${received.size} topics`);
  process.exit(0);
}

function fail(error) {
  console.error(String(error));
  process.exit(1);
}

run().catch(fail);
