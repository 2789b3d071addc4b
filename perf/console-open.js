// Measures how long the console's page takes to become usable with 50,000 entities in the state, against an empty
// state. "Usable" means that the list is filled and the map is painted, and that a search has then been answered.
// usage, after "npm install playwright-core mqtt", against a new "hereabouts up":
//   node console-open.js CHROMIUM CONSOLE-URL MQTT-URL
const { setTimeout: pause } = require('timers/promises');

const [executablePath, url, edge] = process.argv.slice(2);
const ENTITIES = 50_000;
const WARM_UPS = 5;
const RUNS = 11;

const nextFrame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));

/** Opens the page without a cache. Returns the milliseconds until it shows the state, and until it has searched. */
async function open(browser, entities) {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  const shows = async (text) => {
    await page.waitForFunction((text) => document.getElementById('now-count')?.textContent === text, text);
    await page.evaluate(nextFrame);
  };
  const begin = performance.now();
  await page.goto(url, { waitUntil: 'commit' });
  await shows(`${entities.toLocaleString('en')} entities`);
  const shown = performance.now() - begin;
  const answer = page.waitForResponse(/overview.*q=49999/);
  await page.fill('#now-search', '49999');
  await answer;
  await shows(entities ? `1 of ${entities.toLocaleString('en')} entities` : '0 entities');
  const searched = performance.now() - begin;
  await page.close();
  return { shown, searched };
}

async function medians(browser, entities) {
  const runs = [];
  for (let run = 0; run < WARM_UPS + RUNS; run++) runs.push(await open(browser, entities));
  const median = (name) =>
    runs
      .slice(WARM_UPS)
      .map((run) => run[name])
      .sort((a, b) => a - b)[RUNS >> 1];
  return { shown: median('shown'), searched: median('searched') };
}

async function publish() {
  const client = await require('mqtt').connectAsync(edge, { protocolVersion: 5 });
  const send = (vehicle) => {
    const [radius, angle] = [0.1 * Math.sqrt(vehicle / ENTITIES), vehicle * 2.4];
    const location = `POINT (${(13.4 + radius * Math.cos(angle)).toFixed(6)} ${(52.5 + radius * Math.sin(angle)).toFixed(6)})`;
    const properties = { userProperties: { entity: `vehicle/${vehicle}`, location } };
    return client.publishAsync('load', `{"speed": ${vehicle % 90}, "door": "closed"}`, { qos: 1, properties });
  };
  for (let first = 0; first < ENTITIES; first += 10)
    await Promise.all(Array.from({ length: 10 }, (_, index) => send(first + index)));
  await client.endAsync();
  while ((await (await fetch(`${url}api/overview?limit=0`)).json()).entities < ENTITIES) await pause(500);
}

async function main() {
  const browser = await require('playwright-core').chromium.launch({ executablePath, args: ['--disable-gpu'] });
  const empty = await medians(browser, 0);
  await publish();
  const full = await medians(browser, ENTITIES);
  for (const name of ['shown', 'searched']) {
    const ratio = (full[name] / empty[name]).toFixed(2);
    console.log(`${name} after ${Math.round(full[name])} ms, empty ${Math.round(empty[name])} ms, ratio ${ratio}`);
  }
  await browser.close();
}

main();
