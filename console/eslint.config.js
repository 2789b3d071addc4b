import js from '@eslint/js';
import globals from 'globals';

const PAGE = 'src/main/resources/**/*.js';

export default [
    { ignores: ['target'] },
    js.configs.recommended,
    {
        linterOptions: { noInlineConfig: true },
        rules: {
            eqeqeq: ['error', 'always', { null: 'ignore' }],
            'no-var': 'error',
            // These comments would switch the type checks off.
            'no-warning-comments': ['error', { terms: ['ts-ignore', 'ts-nocheck', '{any}'], location: 'anywhere' }],
            'prefer-const': 'error',
        },
    },
    {
        files: [PAGE],
        languageOptions: { globals: { ...globals.browser, ol: 'readonly' } },
        rules: {
            'no-eval': 'error',
            'no-implied-eval': 'error',
            'no-new-func': 'error',
            'no-restricted-syntax': [
                'error',
                {
                    selector: 'Identifier[name=/^(innerHTML|insertAdjacentHTML)$/], .left[property.name=outerHTML]',
                    message: 'Build elements with h() from dom.js, so that data from devices cannot inject markup.',
                },
            ],
        },
    },
    { ignores: [PAGE], languageOptions: { globals: globals.node } },
];
