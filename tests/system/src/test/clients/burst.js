// Calls publish at QoS 1 in a loop, without waiting for acknowledgements. Exits when all messages are acknowledged and
// have reached a subscriber in order, and fails if a connection is closed.
// Usage: node burst.js PORT PROTOCOL_LEVEL MESSAGES
'use strict';

const mqtt = require('mqtt');

const [port, protocolVersion, count] = process.argv.slice(2).map(Number);
const topic = `burst/${protocolVersion}`;

async function connect() {
  const client = await mqtt.connectAsync(`mqtt://127.0.0.1:${port}`, {protocolVersion});
  client.on('disconnect', ({reasonCode}) => fail(`the edge has sent DISCONNECT 0x${reasonCode.toString(16)}`));
  client.on('close', () => fail('the edge has closed the connection'));
  return client;
}

async function run() {
  const [subscriber, publisher] = await Promise.all([connect(), connect()]);
  let received = 0;
  const complete = new Promise((resolve) => subscriber.on('message', (_, payload) => {
    if (Number(payload) !== received) {
      fail(`expected message ${received}, received ${payload}`);
    }
    if (++received === count) {
      resolve();
    }
  }));
  await subscriber.subscribeAsync(topic, {qos: 1});
  await Promise.all(Array.from({length: count}, (_, i) => publisher.publishAsync(topic, String(i), {qos: 1})));
  await complete;
  console.log(`received ${received} messages`);
  process.exit(0);
}

function fail(error) {
  console.error(String(error));
  process.exit(1);
}

run().catch(fail);
