// The types of the HTTP API. All are derived from openapi.json; see generate.js.

import type { components, paths } from '../target/openapi.js';

type Method = 'get' | 'post';

/** Turns `/api/entities/{id}` into `entities/${string}`, which is how the page writes that path. */
type Pattern<Template> = Template extends `/api/${infer Rest}` ? WithParameters<Rest> : never;
type WithParameters<Template> = Template extends `${infer Start}{${string}}${infer End}`
    ? `${Start}${string}${WithParameters<End>}`
    : Template;

type Operation<M extends Method, P> = NonNullable<
    { [Template in keyof paths]: P extends Pattern<Template> ? paths[Template][M] : never }[keyof paths]
>;

/** The paths that accept a method, relative to `api/`. */
export type Path<M extends Method> = {
    [Template in keyof paths]: paths[Template][M] extends undefined ? never : Pattern<Template>;
}[keyof paths];

export type Query<P> = Operation<'get', P> extends { parameters: { query?: infer Q } } ? Q : never;

export type RequestBody<P> =
    Operation<'post', P> extends { requestBody: { content: { 'application/json': infer B } } } ? B : never;

/** The document in a successful response, or null if the response has no content. */
export type Answer<M extends Method, P> =
    Operation<M, P> extends { responses: { 200: { content: { 'application/json': infer A } } } } ? A : null;

type Schemas = components['schemas'];

export type Client = Schemas['Client'];
export type ClientSubscription = Schemas['Subscription'];
export type Explanation = Schemas['Explanation'];
export type GeoJson = NonNullable<Schemas['Geometry']>;
export type ImportOptions = Schemas['ImportOptions'];
export type ImportOutcome = Schemas['ImportOutcome'];
export type ImportPreview = Schemas['ImportPreview'];
export type LiveLine = Schemas['LiveLine'];
export type LiveThing = Schemas['Thing'];
export type Message = Schemas['Message'];
export type Overview = Schemas['Overview'];
export type Payload = Schemas['Payload'];
export type Problem = Schemas['Error'];
export type RecentEvents = Schemas['Events'];
export type Recording = Schemas['Recording'];
export type RuleGuess = Schemas['RuleGuess'];
export type RulePreview = Schemas['RulePreview'];
export type DerivedReport = Schemas['DerivedReport'];
export type RulesApplied = Schemas['RulesApplied'];
export type RulesStatus = Schemas['RulesStatus'];
export type SampleMessage = Schemas['SampleMessage'];
export type Series = Schemas['Series'];
export type Session = Schemas['Session'];
export type StateFeature = Schemas['StateFeature'];
export type UploadProgress = Schemas['UploadProgress'];
export type Visits = Schemas['Visits'];
export type WebhookStatus = Schemas['WebhookStatus'];
export type WebhookTest = Schemas['WebhookTest'];

/** An entity of the world model. Unlike other Features, it always has an id. */
export type Entity = Schemas['Feature'] & { id: string };

export type Batch = Extract<LiveLine, { type: 'batch' }>;
export type FoundEntity = Answer<'get', 'entities'>['entities'][number];
export type NearbyEntity = Answer<'get', 'world/at'>['entities'][number];
export type Publication = Omit<RequestBody<'explain'>, 'client'>;
export type ResolvedStage = Answer<'post', 'resolve'>['stages'][number];
export type RetainedMessage = Answer<'get', 'retained'>['messages'][number];
export type TrackerEvent = RecentEvents['events'][number];
