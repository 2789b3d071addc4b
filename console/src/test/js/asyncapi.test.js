// This test is here because AsyncAPI publishes its JSON Schema on npm. Java tests check messages against the document.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import specs from '@asyncapi/specs';
import Ajv from 'ajv';
import { load } from 'js-yaml';

const read = (path) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');

describe('the AsyncAPI document', () => {
    const document = load(read('docs/reference/asyncapi.yaml'));

    it('should conform to the specification', () => {
        const validate = new Ajv({ logger: false }).compile(specs.schemasWithoutId[document.asyncapi]);
        validate(document);
        assert.deepEqual(validate.errors, null);
    });

    it('should have the version of the project', () => {
        assert.equal(document.info.version, read('pom.xml').match(/<version>([\d.]+)/)[1]);
    });
});
