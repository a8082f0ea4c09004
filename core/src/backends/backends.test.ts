import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKEND_TYPES } from '@holdfast/api/backend-types';
import { BACKENDS } from './backends.ts';

test('each declared type has a backend, and each backend a declared type', () => {
  const builtIn = BACKENDS.filter(({ delegate }) => delegate === undefined);
  assert.deepEqual(
    builtIn.map(({ kind, name, once }) => `${kind} ${name}${once ? ', singleton' : ''}`).sort(),
    BACKEND_TYPES.map(
      ({ kind, name, isSingleton }) => `${kind} ${name}${isSingleton ? ', singleton' : ''}`,
    ).sort(),
    'a backend needs one line in api/src/backend-types.ts, and one in core/src/backends/backends.ts',
  );
});
