// The map's background: the tiles of `console.background-tiles`, or else OpenStreetMap's streets. The page contacts
// OpenStreetMap only after the user has asked for it. OriginPolicy.java allows images from that server.

import { session } from '../common/api.js';
import { $, h } from '../common/dom.js';
import { map } from '../map/map.js';

const SERVER = 'tile.openstreetmap.org';
const CHOICE = 'streets';
const TIMEOUT_MILLIS = 10_000;

const layer = new ol.layer.Tile({ className: 'background', zIndex: -1, opacity: 0.6 });
let hasLoadedTile = false;

/**
 * Uses the browser's storage. If the user has blocked that storage, the result is null.
 *
 * @template T
 * @param {(storage: Storage) => T} action
 */
function withStorage(action) {
    try {
        return action(localStorage);
    } catch {
        return null;
    }
}

/**
 * @param {number} z
 * @param {number} x
 * @param {number} y
 */
async function loadTile(z, x, y) {
    // OpenStreetMap's tile policy requires a Referer, which the console otherwise sends to no other server.
    const image = h('img', { referrerPolicy: 'origin', src: `https://${SERVER}/${z}/${x}/${y}.png` });
    await new Promise((resolve, reject) => {
        image.onload = resolve;
        image.onerror = reject;
        // Behind a firewall, a request can hang for minutes, and the tiles of the world model would wait for it.
        setTimeout(reject, TIMEOUT_MILLIS);
    });
    hasLoadedTile = true;
    return image;
}

function streets() {
    const source = new ol.source.ImageTile({
        loader: loadTile,
        maxZoom: 19,
        transition: 0,
        attributions:
            '© <a href="https://www.openstreetmap.org/copyright" target="_blank">OpenStreetMap</a> contributors',
    });
    source.on('tileloaderror', () => {
        if (hasLoadedTile) return;
        show(false);
        $('streets-note').textContent = `Cannot reach ${SERVER}`;
    });
    return source;
}

/** @param {boolean} isShown */
function show(isShown) {
    layer.setSource(isShown ? streets() : null);
    withStorage((storage) => storage.setItem(CHOICE, String(isShown)));
    $('streets-switch').textContent = isShown ? 'Hide streets' : 'Show streets';
    $('streets-note').textContent = isShown ? '' : `contacts ${SERVER}`;
}

map.addLayer(layer);
map.addControl(new ol.control.Attribution({ collapsible: false }));

if (session.backgroundTiles) {
    const attributions = h('span', session.backgroundAttribution).outerHTML;
    layer.setSource(new ol.source.XYZ({ url: session.backgroundTiles, attributions }));
} else {
    $('streets').hidden = false;
    $('streets-switch').onclick = () => show(!layer.getSource());
    show(withStorage((storage) => storage.getItem(CHOICE)) === 'true');
}
