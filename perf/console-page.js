// Measures how the console's page responds while 5,000 vehicles publish once a second, against the idle page.
// usage, after "npm install playwright-core mqtt": node console-page.js CHROMIUM CONSOLE-URL MQTT-URL
const { setTimeout: pause } = require('timers/promises');

const [executablePath, url, edge] = process.argv.slice(2);
const VEHICLES = 5000;

/** In the page: frames per second, and the longest time between two, over 10 s. */
async function frames() {
  const times = [performance.now()];
  while (times.at(-1) - times[0] < 10_000) times.push(await new Promise(requestAnimationFrame));
  return { rate: times.length / 10, longest: Math.max(...times.slice(1).map((time, i) => time - times[i])) };
}

function drive(client) {
  const begin = Date.now();
  let sent = 0;
  return setInterval(() => {
    for (; sent < ((Date.now() - begin) * VEHICLES) / 1000; sent++) {
      const vehicle = sent % VEHICLES;
      const [radius, angle] = [0.1 * Math.sqrt(vehicle / VEHICLES), vehicle * 2.4 + sent / VEHICLES / 100];
      const location = `POINT (${(radius * Math.cos(angle)).toFixed(6)} ${(radius * Math.sin(angle)).toFixed(6)})`;
      const userProperties = { entity: `vehicle/${vehicle}`, location };
      client.publish('load', `{"speed": ${vehicle % 90}}`, { properties: { userProperties } });
    }
  }, 50);
}

async function main() {
  const client = await require('mqtt').connectAsync(edge, { protocolVersion: 5 });
  const browser = await require('playwright-core').chromium.launch({ executablePath, args: ['--disable-gpu'] });
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.goto(`${url}#view=live&topic=load&qos=0&field=speed&map=12_0_0`);
  await page.locator('nav').waitFor();
  await page.click('#subscribe');
  await page.getByText('Subscribed').waitFor();
  const idle = await page.evaluate(frames);
  const timer = drive(client);
  await pause(25_000); // warms up the stack
  const busy = await page.evaluate(frames);
  console.log((await page.innerText('#live-figures')).replace(/\n(?=\d)/g, ': '));
  console.log(`frames per second: ${busy.rate}, idle ${idle.rate}, ratio ${(busy.rate / idle.rate).toFixed(2)}`);
  console.log(`longest frame: ${Math.round(busy.longest)} ms, idle ${Math.round(idle.longest)} ms`);
  clearInterval(timer);
  await Promise.all([browser.close(), client.endAsync()]);
}

main();
