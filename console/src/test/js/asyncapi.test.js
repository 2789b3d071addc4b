// This test is here because AsyncAPI publishes its JSON Schema on npm. Java tests check messages against the document.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import specs from '@asyncapi/specs';
import Ajv from 'ajv';
import addFormats from 'ajv-formats';
import { load } from 'js-yaml';

const read = (path) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');

describe('the AsyncAPI document', () => {
    const document = load(read('docs/reference/asyncapi.yaml'));

    it('should conform to the specification', () => {
        // Ajv's strict mode rejects AsyncAPI's schema, which has keywords without effect, such as "additionalItems".
        const ajv = addFormats(new Ajv({ strict: false }));
        const validate = ajv.compile(specs.schemasWithoutId[document.asyncapi]);
        validate(document);
        assert.deepEqual(validate.errors, null);
    });

    it('should have the version of the project', () => {
        assert.equal(document.info.version, read('pom.xml').match(/<version>([^<]+)/)[1]);
    });
});
