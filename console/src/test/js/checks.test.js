// Runs the static checks as tests, so that one run reports all failures, and reports them in the same way.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { stripVTControlCharacters } from 'node:util';

const MODULE = new URL('../../../', import.meta.url);

const read = (path) => readFileSync(new URL(path, MODULE), 'utf8');

function passes(script, remedy = '') {
    const { status, stdout, stderr } = spawnSync('npm', ['run', '--silent', script], { cwd: MODULE, encoding: 'utf8' });
    const output = stripVTControlCharacters(stdout + stderr);
    assert.ok(status === 0, `"npm run ${script}" fails in console/. ${remedy}\n${output}`);
}

describe('static checks of the JavaScript', () => {
    it('should be formatted', () => passes('format:check', 'Run "npm run format" there.'));

    it('should pass ESLint', () => passes('lint'));

    it('should have correct types', () => passes('types'));

    it('should use the types of the library versions that the console serves', () => {
        const { devDependencies } = JSON.parse(read('package.json'));
        for (const library of ['ol', 'uplot']) {
            const [, served] = read('../pom.xml').match(`<artifactId>${library}</artifactId>\\s*<version>(.*?)<`);
            assert.equal(devDependencies[library], served, `Set ${library} to ${served} in console/package.json.`);
        }
    });
});
