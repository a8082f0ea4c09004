import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ABSENT_AUTH_METHODS,
  ABSENT_COMMANDS,
  ABSENT_ENGINES,
  ABSENT_PATHS,
  findAbsent,
} from '@holdfast/api/absent';
import { commandNames } from '@holdfast/cli/commands/registry';
import { AUTH_TYPES, LOGIN_TYPES } from '@holdfast/cli/completion/types';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { HANDLERS } from '@holdfast/core/node/handlers';

test('the CLI can log in with every auth method', () => {
  assert.deepEqual(
    LOGIN_TYPES.filter((name) => name !== 'token'),
    AUTH_TYPES,
    'an auth method needs an entry in cli/src/commands/login/methods.ts',
  );
});

test('nothing that is here is said to be missing', () => {
  for (const name of commandNames()) assert.equal(findAbsent(ABSENT_COMMANDS, name, ' '), undefined, name);
  for (const { name, kind } of BACKENDS) {
    const absent = kind === 'auth' ? ABSENT_AUTH_METHODS : ABSENT_ENGINES;
    assert.equal(findAbsent(absent, name, '/'), undefined, name);
  }
  for (const { endpoint } of HANDLERS.routes) {
    const { backend, path } = endpoint;
    if (backend !== 'sys' && backend !== 'identity') continue;
    assert.equal(findAbsent(ABSENT_PATHS, `${backend}/${path}`, '/'), undefined, path);
  }
});
