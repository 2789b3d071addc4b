// The forms for the common kinds of rule: their fields, and the conversion between a rule and the texts in the fields.
// A form changes only the keys whose fields the user has changed, so it keeps everything that it does not know.

import { bodyOf, PRESETS } from './bodies.js';
import { canGuard, NO_VALUE } from './guards.js';
import { browserZone, splitHours, withHours } from './hours.js';
import { isMapping, membersOf, partsOfMembers, stagesOf, valueAt } from './ruleset.js';

/** @import { Keys, Rule } from './ruleset.js' */

/**
 * The text of each field by name. A field that cannot show the rule's value is absent.
 *
 * @typedef {Record<string, string>} Values
 */

/**
 * @typedef {object} Field
 * @property {string} name the path of the key in the rule, unless `path` gives it
 * @property {string} [path]
 * @property {string} label
 * @property {keyof typeof TYPES} [type] `text` by default
 * @property {string} [hint]
 * @property {string} [example]
 * @property {string} [placeholder] the value that applies if the field is empty
 * @property {string} [absent] the text for a rule without the key; empty by default
 * @property {() => string} [suggest] returns the text for a rule without the key; unlike `absent`, this text is saved
 * @property {'time' | 'zone'} [control] a control for a time of day or a time zone, in place of a text field
 * @property {Record<string, string>} [options] the labels of the values to choose from
 * @property {boolean} [isRequired]
 * @property {string} [unless] a field that can be filled in instead of this required field
 * @property {boolean} [isRare] whether the field is under "More options"
 * @property {(values: Values) => boolean} [when] whether the field applies; otherwise it is hidden, and counts as empty
 */

/**
 * @typedef {object} Form
 * @property {string} key the key of the document under which the rule is stored
 * @property {string} title
 * @property {string} guide the page of the documentation that explains such rules
 * @property {string} example
 * @property {string} [name] the suggested name of a new rule; absent if the rule is named by its topic pattern
 * @property {Keys} [keys] what a new rule begins with
 * @property {Field[]} fields
 */

/**
 * @typedef {object} Type
 * @property {(value: unknown, name: string) => string | undefined} read returns undefined if no text can show the value
 * @property {(text: string, values: Values) => unknown} write
 */

/**
 * Returns undefined also for a text of several lines, because an input field would remove its line breaks.
 *
 * @param {unknown} value
 */
const scalar = (value) =>
    typeof value === 'object' || String(value).trim().includes('\n') ? undefined : String(value);
/** @param {unknown} value */
const joined = (value) => (Array.isArray(value) ? value.join(', ') : scalar(value));
/** @param {string} text */
export const itemsOf = (text) => text.split(/\s*,\s*/).filter(Boolean);

/**
 * A text that is no number stays a text, which the server reads as an expression or refuses.
 *
 * @param {string} text
 */
const numeric = (text) => (/^\d{1,15}(\.\d+)?$/.test(text) ? Number(text) : text);

export const OPERATIONS = { sum: 'sum', mean: 'mean', min: 'minimum', max: 'maximum' };

/** @satisfies {Record<string, Type>} */
const TYPES = {
    text: { read: scalar, write: (text) => text },
    number: { read: scalar, write: numeric },
    // YAML reads an unquoted off as false.
    numberOrOff: { read: (value) => (value === false ? 'off' : scalar(value)), write: numeric },
    // A mapping is edited as JSON. Any other text stays a text, which the server accepts as a name or refuses.
    mapping: {
        read: (value) => (isMapping(value) ? JSON.stringify(value) : scalar(value)),
        write(text) {
            try {
                return JSON.parse(text);
            } catch {
                return text;
            }
        },
    },
    flag: { read: (value) => (value === true ? 'true' : ''), write: () => true },
    list: { read: joined, write: itemsOf },
    events: { read: joined, write: (text) => text },
    collection: { read: scalar, write: (text) => text },
    stages: {
        read: (value) => (stagesOf(value) ? JSON.stringify(stagesOf(value)) : undefined),
        write: (text) => ({ stages: JSON.parse(text) }),
    },
    // The fields of this type are the parts of the descriptor of an aggregate's members.
    members: {
        read(value, name) {
            const parts = partsOfMembers(value);
            if (!parts) return undefined;
            if (name === 'distance') return scalar(parts.distance ?? '');
            return parts.stages.length ? JSON.stringify(parts.stages) : '';
        },
        write: (_, { members, distance, collection }) =>
            members && !collection ? membersOf(JSON.parse(members), numeric(distance.trim())) : undefined,
    },
    // The fields of this type are the parts of an aggregate's only field.
    result: {
        read(fields, name) {
            const [[field, keys] = [], ...others] = Object.entries(Object(fields));
            const { weight = '', ...rest } = Object(keys);
            const [[operation = '', value] = []] = Object.entries(rest);
            if (others.length || !(operation in OPERATIONS)) return undefined;
            return scalar(new Map(Object.entries({ operation, value, weight, field })).get(name));
        },
        write(_, { operation, value, weight, field }) {
            if (!operation) return undefined;
            const name = field.trim() || (/(\w+)\W*$/.exec(value)?.[1] ?? 'value');
            const weighted = operation === 'mean' && weight.trim() ? { weight: weight.trim() } : {};
            return { [name]: { [operation]: value.trim(), ...weighted } };
        },
    },
    // The fields of this type are the parts of one condition.
    timed: {
        read(value, name) {
            const cel = scalar(value);
            return cel && new Map(Object.entries(splitHours(cel))).get(name);
        },
        write: (_, { raise, from, until, zone }) =>
            raise.trim() ? withHours({ raise: raise.trim(), from, until, zone }) : undefined,
    },
    body: {
        read(body, name) {
            const preset = bodyOf({ body });
            if (!preset || scalar(preset.message) === undefined) return undefined;
            return name === 'format' ? preset.format : preset.message;
        },
        write: (_, { format, message }) => PRESETS[format]?.body(message),
    },
};

/** @type {Field} */
const TOPIC = { name: 'topic', label: 'Only messages on this topic filter', placeholder: '#' };

/**
 * @param {Record<string, string>} options
 * @returns {Field[]}
 */
const eventFields = (options) => [
    { name: 'detect', label: 'Report when an entity', type: 'events', options, absent: 'enter,exit', isRequired: true },
    {
        name: 'dwell',
        label: 'Seconds that count as a stay',
        type: 'number',
        example: '300',
        isRequired: true,
        when: ({ detect = '' }) => detect.includes('dwell'),
    },
];

/** @type {Field[]} */
const COLLECTION_DETAILS = [
    {
        name: 'payload',
        label: 'Fields of the message to copy into events',
        type: 'list',
        example: 'speed, driver',
        isRare: true,
    },
    {
        name: 'hysteresis',
        label: 'Meters outside before an exit',
        type: 'number',
        placeholder: '20',
        hint: 'This margin absorbs GPS noise.',
        isRare: true,
    },
    {
        name: 'max-speed',
        label: 'Highest possible speed, in km/h',
        type: 'numberOrOff',
        placeholder: '300',
        hint: 'A faster jump of over 500 m waits for the next fix. Enter off to let no fix wait.',
        isRare: true,
    },
];

const FORMATS = {
    json: 'A URL of my own, as JSON',
    ...Object.fromEntries(Object.entries(PRESETS).map(([format, { title }]) => [format, title])),
};

/** @param {Values} values */
const isChat = ({ format }) => format in PRESETS;

/** @param {Values} values */
const hasMembers = ({ collection }) => !collection;

/** @type {Field} */
const FORMAT = { name: 'format', path: 'body', label: 'Send to', type: 'body', options: FORMATS, absent: 'json' };

/** @type {Field[]} */
const RECEIVER = [
    { name: 'url', label: 'URL', example: 'https://example.org/hook', isRequired: true, unless: 'url-file' },
    {
        name: 'url-file',
        label: 'Or a file that contains the URL',
        hint: 'A file on the server keeps a secret URL out of the rules. Its further lines are sent as headers.',
    },
    {
        name: 'message',
        path: 'body',
        label: 'Message',
        type: 'body',
        absent: bodyOf({})?.message,
        hint: '{{sentence}} says what has happened, and when. You can add fields such as {{payload.speed}}.',
        isRequired: true,
        when: isChat,
    },
    { name: 'time-zone', label: 'Time zone of the message', control: 'zone', suggest: browserZone, when: isChat },
    {
        name: 'console-url',
        label: 'URL of this console',
        hint: "Each message links to the entity's card, so its readers must be able to reach this URL.",
        suggest: () => location.origin + location.pathname,
        isRequired: true,
        when: isChat,
    },
];

/**
 * The fields with which the form of a rule adds a webhook for the events of that rule.
 *
 * @type {Field[]}
 */
export const SENDING = [
    { ...FORMAT, options: { '': 'Only this console and MQTT subscribers', ...FORMATS }, absent: '' },
    ...RECEIVER.map((field) => ({
        ...field,
        when: field.name === 'url' ? (/** @type {Values} */ { format }) => format !== '' : isChat,
    })),
];

/** @satisfies {Record<string, Form>} */
export const FORMS = {
    sites: {
        key: 'collections',
        title: 'Arrivals at sites',
        guide: 'docs/guides/alerts.md#geofence-collections',
        example: 'A van arrives at a depot, or leaves a customer.',
        name: 'arrivals',
        keys: { properties: ['name'] },
        fields: [
            { name: 'geofences', label: 'Sites', type: 'stages', isRequired: true },
            ...eventFields({ enter: 'arrives', exit: 'leaves', dwell: 'stays', cross: 'passes through' }),
            {
                name: 'distance',
                label: 'Meters around each site',
                type: 'number',
                placeholder: '0',
                hint: 'A site that is a point or a line needs more than 0.',
            },
            { ...TOPIC, isRare: true },
            {
                name: 'properties',
                label: 'Properties of the site to copy into events',
                type: 'list',
                example: 'name',
                isRare: true,
            },
            ...COLLECTION_DETAILS,
        ],
    },
    alarm: {
        key: 'alarms',
        title: 'Alarm on a value',
        guide: 'docs/guides/alerts.md#alarms',
        example: 'A garage is nearly full, or a van is too fast.',
        name: 'alarm',
        keys: { test: 'state' },
        fields: [
            {
                name: 'raise',
                label: 'Raise when',
                type: 'timed',
                example: 'payload.free < 5',
                hint: 'A message of a device without the field changes nothing. properties.capacity reads a property of the entity.',
                isRequired: true,
            },
            {
                name: 'test',
                label: 'Test this condition on',
                options: { state: 'the latest values of the entity', messages: 'each new message' },
                absent: 'messages',
                hint: 'The latest values suit a state, such as an open door. For an event, such as an SOS, test each message.',
            },
            { name: 'from', path: 'raise', label: 'Only from this time of day', type: 'timed', control: 'time' },
            {
                name: 'until',
                path: 'raise',
                label: 'Until this time of day',
                type: 'timed',
                control: 'time',
                hint: 'The hours may span midnight. Without "Clear when", the first test outside them clears the alarm.',
                isRequired: true,
                when: ({ from }) => Boolean(from),
            },
            {
                name: 'zone',
                path: 'raise',
                label: 'Time zone of these hours',
                type: 'timed',
                control: 'zone',
                suggest: browserZone,
                when: ({ from }) => Boolean(from),
            },
            {
                name: 'clear',
                label: 'Clear when',
                example: 'payload.free > 10',
                hint: 'Leave a gap, so that a value near the threshold does not raise the alarm again and again.',
            },
            TOPIC,
            {
                name: NO_VALUE,
                label: 'If no member has a value',
                options: { '': 'clear the alarm', keep: 'leave the alarm as it is' },
                hint: 'The result of the aggregate then lacks the field. For example, an empty road has no speed.',
                when: canGuard,
            },
            { name: 'for', label: 'Seconds to wait before raising', type: 'number', placeholder: '0' },
            { name: 'collection', label: 'Only inside', type: 'collection', when: ({ outside }) => !outside },
            {
                name: 'outside',
                label: 'Only outside',
                type: 'collection',
                hint: 'Entering a geofence clears the alarm. An entity without a position is not tested.',
                when: ({ collection }) => !collection,
            },
        ],
    },
    silence: {
        key: 'silence',
        title: 'Silent devices',
        guide: 'docs/guides/alerts.md#silent-devices',
        example: 'A meter has sent nothing for 15 minutes.',
        name: 'silence',
        fields: [
            { name: 'after', label: 'Seconds without a message', type: 'number', example: '900', isRequired: true },
            TOPIC,
            {
                name: 'entities',
                label: 'Only these entities',
                type: 'stages',
                hint: 'These are watched even if they have never published. Leave it empty for all that have.',
            },
        ],
    },
    near: {
        key: 'collections',
        title: 'Things near each other',
        guide: 'docs/guides/neighborhoods.md#events-between-moving-entities',
        example: 'A worker is within 50 m of a truck.',
        name: 'nearby',
        keys: { geofences: { moving: '' } },
        fields: [
            {
                name: 'geofences.moving',
                label: 'Near these entities',
                example: 'truck/*',
                hint: 'An entity id, or the beginning of ids followed by *.',
                isRequired: true,
            },
            {
                name: 'distance',
                label: 'Meters that count as near',
                type: 'number',
                example: '50',
                isRequired: true,
            },
            TOPIC,
            ...eventFields({ enter: 'comes near', exit: 'moves away', dwell: 'stays near' }),
            ...COLLECTION_DETAILS,
        ],
    },
    aggregate: {
        key: 'aggregates',
        title: 'Aggregate for places',
        guide: 'docs/guides/aggregates.md',
        example: 'The free spaces in each district, or the speed on each road.',
        name: 'aggregate',
        fields: [
            { name: 'for', label: 'Places', type: 'stages', isRequired: true, when: hasMembers },
            { name: 'members', label: 'Members of each place', type: 'members', isRequired: true, when: hasMembers },
            {
                name: 'distance',
                path: 'members',
                label: 'Meters around each place',
                type: 'members',
                placeholder: '0',
                when: hasMembers,
            },
            {
                name: 'operation',
                path: 'fields',
                label: 'Compute',
                type: 'result',
                options: { '': 'only the number of members', ...OPERATIONS },
            },
            {
                name: 'value',
                path: 'fields',
                label: 'Of this value',
                type: 'result',
                example: 'payload.free',
                hint: 'A member reports only while it has a fresh number here. If none has, the result has no value, not 0.',
                isRequired: true,
                when: ({ operation }) => Boolean(operation),
            },
            {
                name: 'weight',
                path: 'fields',
                label: 'Weighted by',
                type: 'result',
                example: 'payload.vehicles',
                when: ({ operation }) => operation === 'mean',
            },
            {
                name: 'field',
                path: 'fields',
                label: 'Name of the computed field',
                type: 'result',
                placeholder: 'as in the payload',
                isRare: true,
                when: ({ operation }) => Boolean(operation),
            },
            {
                name: 'collection',
                label: 'Members that move',
                type: 'collection',
                placeholder: 'None',
                hint: 'The geofences of a collection then are the places, and the entities inside are the members.',
                isRare: true,
            },
            { ...TOPIC, isRare: true },
            { name: 'filter', label: 'Only members with', example: 'payload.speed >= 0', isRare: true },
            {
                name: 'max-age',
                label: 'Seconds for which a measurement counts',
                hint: 'Each value ages from the time at which it was measured. If you only count members, the position does.',
                type: 'number',
                placeholder: '3600',
                isRare: true,
            },
            {
                name: 'every',
                label: 'Least seconds between two results',
                type: 'number',
                placeholder: '5',
                isRare: true,
            },
        ],
    },
    history: {
        key: 'history',
        title: 'Record history',
        guide: 'docs/guides/history.md',
        example: 'Keep readings for charts, or positions for another time.',
        name: 'history',
        fields: [
            { ...TOPIC, hint: 'Recording begins with the oldest message that Kafka still has.' },
            {
                name: 'keep',
                label: 'Keep each message for',
                placeholder: '90d',
                hint: 'From 1d to 3650d. The days count from the arrival of the message, also for a replay.',
            },
        ],
    },
    device: {
        key: 'publish',
        title: 'Publish rule',
        guide: 'docs/guides/devices.md',
        example: "Read the id and the position from a device's own messages.",
        fields: [
            { name: 'topic', label: 'Topic pattern', example: 'gps/{device}', isRequired: true },
            {
                name: 'entity',
                label: 'Entity id',
                example: 'van/{device}',
                hint: 'Use a {name} of the topic pattern, or a field of the payload such as {/id}.',
            },
            { name: 'location.lat', label: 'Latitude', example: '/lat' },
            { name: 'location.lon', label: 'Longitude', example: '/lon' },
            {
                name: 'locates-client',
                label: 'Who publishes these messages',
                type: 'flag',
                options: { '': 'A gateway or a server', true: 'The device itself' },
                hint: 'The device itself also receives the messages that are sent to an area around its position.',
                when: (values) => Boolean(values.entity || values['location.lat']),
            },
            { name: 'time', label: 'Time of the measurement', example: '/time', isRare: true },
            {
                name: 'message-id',
                label: 'Id that copies from several gateways share',
                example: '/id',
                hint: 'Copies count as one message only if all gateways are connected to the same edge.',
                isRare: true,
            },
            { name: 'expires', label: 'Time at which the message ends', example: '/until', isRare: true },
            { name: 'time-format', label: 'Format of these times', isRare: true },
            { name: 'time-zone', label: 'Time zone', placeholder: 'UTC', isRare: true },
            {
                name: 'geofence',
                label: 'Area of the receivers',
                type: 'mapping',
                example: 'AROUND (500)',
                hint: 'For a GeoJSON geometry in the message, write {"geometry": "/area", "distance": 5000}.',
                isRare: true,
            },
            { name: 'location.accuracy', label: 'Accuracy in meters', example: '/acc', isRare: true },
            {
                name: 'location.when',
                label: 'Accept the position only if',
                example: 'payload.acc < 100',
                isRare: true,
            },
            {
                name: 'to',
                label: 'Topic name of new publications',
                example: 'bikes/{item.id}',
                hint: 'The message stays as it is, and the rule publishes JSON. The next three options need this.',
                isRare: true,
            },
            {
                name: 'format',
                label: 'Format of the payload',
                type: 'mapping',
                placeholder: 'json',
                hint: 'json, cbor, gtfs-realtime, meshtastic, senml, or {"protobuf": {"descriptor": "<Base64>", "message": "<name>"}}',
                isRare: true,
            },
            { name: 'each', label: 'List whose elements become "item"', example: '/data/bikes', isRare: true },
            {
                name: 'fields',
                label: 'Fields of the new payload',
                type: 'mapping',
                example: '{"range": "item.meters"}',
                isRare: true,
            },
        ],
    },
    webhook: {
        key: 'webhooks',
        title: 'Webhook',
        guide: 'docs/guides/alerts.md#webhooks',
        example: 'Post events to Slack, Teams, ntfy or a URL of your own.',
        name: 'webhook',
        fields: [
            {
                name: 'events',
                label: 'Events',
                example: 'arrivals/enter/#',
                hint: 'A topic filter of the form rule/event/site. # sends all events, and +/raised all alarms.',
                isRequired: true,
            },
            FORMAT,
            ...RECEIVER,
            { name: 'secret-file', label: 'File with the secret that signs the requests', isRare: true },
            {
                name: 'skip',
                label: 'Ids of events to skip',
                type: 'list',
                hint: 'If the receiver keeps failing on one event, copy its id from the last error.',
                isRare: true,
            },
        ],
    },
};

/**
 * Returns the form that edits a rule, or undefined if only the text editor can.
 *
 * @param {Rule} rule
 * @returns {Form | undefined}
 */
export const formOf = ({ key, keys }) =>
    key === 'collections' && valueAt(keys, 'geofences.moving') != null
        ? FORMS.near
        : Object.values(FORMS).find((form) => form.key === key);

/** @param {Field} field */
export const pathOf = ({ name, path }) => path ?? name;

/**
 * @param {Field[]} fields
 * @param {Keys} keys
 * @returns {Values}
 */
export function valuesIn(fields, keys) {
    const entries = fields.map((field) => {
        const value = valueAt(keys, pathOf(field));
        const absent = field.suggest?.() ?? field.absent ?? '';
        return [field.name, value == null ? absent : TYPES[field.type ?? 'text'].read(value, field.name)];
    });
    return Object.fromEntries(entries.filter(([, text]) => text !== undefined));
}

/**
 * @param {Field} field
 * @param {Values} values
 */
export const applies = ({ name, when }, values) => name in values && (when?.(values) ?? true);

/**
 * Returns a copy with a value at a path. An undefined value removes the key, and also a mapping that becomes empty.
 *
 * @param {unknown} mapping
 * @param {string[]} path
 * @param {unknown} value
 * @returns {Keys | undefined}
 */
function withValue(mapping, [step, ...rest], value) {
    const copy = isMapping(mapping) ? { ...mapping } : {};
    copy[step] = rest.length ? withValue(copy[step], rest, value) : value;
    if (copy[step] === undefined) delete copy[step];
    return Object.keys(copy).length ? copy : undefined;
}

/**
 * Returns a copy of the rule `original`, with the fields that the user has changed.
 *
 * @param {Field[]} fields
 * @param {Values} values
 * @param {Keys} original
 */
export function keysFrom(fields, values, original) {
    const initial = valuesIn(fields, original);
    let keys = original;
    for (const field of fields) {
        const [before, text] = [initial, values].map((each) => (applies(field, each) ? each[field.name].trim() : ''));
        const isSuggested = field.suggest && text && valueAt(original, pathOf(field)) == null;
        if (text === before && !isSuggested) continue;
        const isPart = ['body', 'timed', 'members', 'result'].includes(field.type ?? '');
        const value = text || isPart ? TYPES[field.type ?? 'text'].write(text, values) : undefined;
        keys = withValue(keys, pathOf(field).split('.'), value) ?? {};
    }
    return keys;
}

/**
 * Returns the first field that is required but empty.
 *
 * @param {Field[]} fields
 * @param {Values} values
 */
export function missingField(fields, values) {
    /** @param {string | undefined} name */
    const isFilled = (name) =>
        fields.some((field) => field.name === name && applies(field, values) && values[field.name].trim());
    return fields.find(
        (field) => field.isRequired && applies(field, values) && !isFilled(field.name) && !isFilled(field.unless),
    );
}

/**
 * Returns the paths of the keys of a rule that no field shows.
 *
 * @param {Field[]} fields
 * @param {Keys} keys
 */
export function hiddenKeys(fields, keys) {
    const values = valuesIn(fields, keys);
    const shown = fields.filter(({ name }) => name in values).map(pathOf);
    /** @type {(value: unknown, path: string) => string[]} */
    const find = (value, path) => {
        if (shown.includes(path)) return [];
        if (!isMapping(value) || !shown.some((each) => each.startsWith(`${path}.`))) return [path];
        return Object.entries(value).flatMap(([key, inner]) => find(inner, `${path}.${key}`));
    };
    return Object.entries(keys).flatMap(([key, value]) => find(value, key));
}

/**
 * Finds the field that a problem from the server is about, such as `alarms.full.raise: is missing`. Returns the field
 * and the rest of the text, or undefined if the problem is about something else.
 *
 * @param {{path: string, reason: string}} problem
 * @param {{key: string, name: string}} rule
 * @param {Field[]} fields
 */
export function locate({ path: whole, reason }, { key, name }, fields) {
    const prefix = key === 'publish' ? /^publish\[\d+]\./.exec(whole)?.[0] : `${key}.${name}.`;
    if (!prefix || !whole.startsWith(prefix)) return undefined;
    const path = whole.slice(prefix.length).split('[')[0];
    const field =
        fields.find((each) => each.name === path) ??
        fields.findLast((each) => `${path}.`.startsWith(`${pathOf(each)}.`));
    return field && { field, text: reason.replace(`${whole}: `, '') };
}
