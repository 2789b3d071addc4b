// "Why not?": whether a client would get a publication, and the reason. Nothing is published.

import { post } from './api.js';
import { h } from './dom.js';

/** Returns the elements that show the answer. The publication is `{topic, payload, entity, location}`. */
export async function whyNot(client, publication) {
    if (!client) throw new Error('Subscribe under Live first; this then explains what that subscription gets.');
    const { subscriptions } = await post('explain', { client, ...publication });
    return subscriptions
        .flatMap(({ steps }) => steps)
        .map(({ holds, text }) => h('div.item', h(`span.badge.${holds ? 'good' : 'bad'}`, holds ? 'yes' : 'no'), text));
}
