// The JavaScript files that ESLint and TypeScript check are listed in .ci/lint-scripts.
import js from '@eslint/js';
import globals from 'globals';

export default [js.configs.recommended, { languageOptions: { sourceType: 'script', globals: globals.browser } }];
