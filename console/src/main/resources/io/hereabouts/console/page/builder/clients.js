// Writes a subscription as a command or as code for other MQTT clients.

/** @import { Session } from '#api' */

/** @typedef {{topic: string, qos: string, location: string, properties: Record<string, string>}} Wanted */

/**
 * What a snippet is made of. `prefixed` has the user properties with the prefix that the edge expects.
 *
 * @typedef {Wanted & Session['mqtt'] & {user: string, secured: boolean, prefix: string, prefixed: string[][]}} Parts
 */

const text = JSON.stringify;
/** @param {string} word */
const quoted = (word) => (/^[\w.,/:-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
/** @param {(string | false | string[])[]} all */
const lines = (...all) => all.flat().filter(Boolean).join('\n');

/**
 * @param {string} name
 * @param {Pick<Parts, 'host' | 'port' | 'tls' | 'secured' | 'user' | 'topic' | 'qos'>} parts
 * @param {(string | string[])[]} options
 */
const command = (name, { host, port, tls, secured, user, topic, qos }, ...options) =>
    [
        `${name} -v -h ${quoted(host)} -p ${port}`,
        `-t ${quoted(topic)} -q ${Number(qos)}`,
        tls && '--tls-use-os-certs',
        secured && `-u ${quoted(user)} -P "$MQTT_PASSWORD"`,
        ...options.flat(),
    ]
        .filter(Boolean)
        .join(' \\\n  ');

/** @type {Record<string, (parts: Parts) => string>} */
const CLIENTS = {
    'hereabouts sub': ({ properties: { neighborhood, ...others }, location, prefix, ...rest }) =>
        command(
            'hereabouts sub',
            rest,
            prefix && `--property-prefix ${quoted(prefix)}`,
            location && `--location ${quoted(location)}`,
            Object.entries(others).map(([name, value]) => `${quoted(`--${name}`)} ${quoted(value)}`),
            neighborhood && `--neighborhood - <<< ${quoted(neighborhood)}`,
        ),

    mosquitto_sub: ({ prefixed, location, prefix, ...rest }) =>
        command(
            'mosquitto_sub -V 5',
            rest,
            location && `-D connect user-property ${quoted(`${prefix}location`)} ${quoted(location)}`,
            prefixed.map(([name, value]) => `-D subscribe user-property ${quoted(name)} ${quoted(value)}`),
        ),

    'MQTT.js': ({ host, port, tls, secured, user, prefix, prefixed, location, topic, qos }) =>
        lines(
            `const client = require("mqtt").connect(${text(`${tls ? 'mqtts' : 'mqtt'}://${host}:${port}`)}, {`,
            '  protocolVersion: 5,',
            secured && `  username: ${text(user)}, password: process.env.MQTT_PASSWORD,`,
            location && `  properties: {userProperties: ${text({ [`${prefix}location`]: location })}},`,
            '});',
            'client.on("message", (topic, payload) => console.log(topic, `${payload}`));',
            `client.subscribe(${text(topic)}, {`,
            `  qos: ${Number(qos)},`,
            prefixed.length > 0 && `  properties: {userProperties: ${text(Object.fromEntries(prefixed))}},`,
            '});',
        ),

    'Paho for Python': ({ host, port, tls, secured, user, prefix, prefixed, location, topic, qos }) =>
        lines(
            secured && 'import os',
            'import paho.mqtt.client as mqtt',
            'from paho.mqtt.packettypes import PacketTypes',
            'from paho.mqtt.properties import Properties\n',
            'connect, subscribe = Properties(PacketTypes.CONNECT), Properties(PacketTypes.SUBSCRIBE)',
            location && `connect.UserProperty = (${text(`${prefix}location`)}, ${text(location)})`,
            prefixed.map(([name, value]) => `subscribe.UserProperty = (${text(name)}, ${text(value)})`),
            'client = mqtt.Client(protocol=mqtt.MQTTv5)',
            tls && 'client.tls_set()',
            secured && `client.username_pw_set(${text(user)}, os.environ["MQTT_PASSWORD"])`,
            `client.on_connect = lambda *_: client.subscribe(${text(topic)}, ${Number(qos)}, properties=subscribe)`,
            'client.on_message = lambda _, __, message: print(message.topic, message.payload)',
            `client.connect(${text(host)}, ${port}, properties=connect)`,
            'client.loop_forever()',
        ),
};

export const CLIENT_NAMES = Object.keys(CLIENTS);

/**
 * Returns a command or a program that subscribes. It reads the password from the variable MQTT_PASSWORD.
 *
 * @param {string} client one of CLIENT_NAMES
 * @param {Session} session
 * @param {Wanted} wanted
 */
export function snippet(client, { mqtt, user, secured, propertyPrefix: prefix }, wanted) {
    const prefixed = Object.entries(wanted.properties).map(([name, value]) => [prefix + name, value]);
    return CLIENTS[client]({ ...wanted, ...mqtt, user: user ?? '', secured, prefix, prefixed });
}
