import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Field } from '@holdfast/api';
import { userpassUser } from '@holdfast/api/endpoints/userpass';
import { formFields } from './model.ts';
import { settingsOf } from './summary.ts';

function one(field: Omit<Field, 'description'>, value: unknown) {
  const [setting] = settingsOf([{ name: 'x', field: { ...field, description: '' } }], { x: value });
  return [setting?.value, setting?.isFolded];
}

test('secrets and undeclared fields are never shown, and policies lead', () => {
  const data = { password: 'p', other: 's', token_ttl: 5_400, token_period: 0, token_policies: ['shop'] };
  assert.deepEqual(
    settingsOf(formFields(userpassUser), data).map(({ name, value, isFolded }) => [name, value, isFolded]),
    [
      ['token_policies', { kind: 'list', items: ['shop'] }, false],
      ['token_ttl', { kind: 'text', text: '1 h 30 min' }, false],
      ['token_period', { kind: 'unset', text: 'Not set' }, true],
    ],
  );
});

test('a default is folded however it is spelled, and its absence is shown', () => {
  assert.deepEqual(one({ type: 'duration', default: '24h' }, 86_400), [{ kind: 'text', text: '1 d' }, true]);
  assert.deepEqual(one({ type: 'duration', default: '24h' }, '0s'), [{ kind: 'text', text: '0' }, false]);
  assert.deepEqual(one({ type: 'bool', default: true }, false), [{ kind: 'text', text: 'No' }, false]);
  assert.deepEqual(one({ type: 'bool' }, false), [{ kind: 'text', text: 'No' }, true]);
});

test('statements keep their lines, and pairs are listed', () => {
  assert.deepEqual(one({ type: 'list', whole: true }, ['a, b', 'c'])[0], { kind: 'block', text: 'a, b\nc' });
  assert.deepEqual(one({ type: 'kvpairs' }, { team: 'pay' })[0], { kind: 'list', items: ['team=pay'] });
});
