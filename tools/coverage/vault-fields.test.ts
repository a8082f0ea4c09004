/**
 * Every field of Vault and OpenBao at an endpoint that we serve is declared, refused when set, or listed as harmless.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint } from '@holdfast/api';
import {
  READ_SNAPSHOT_PARAMETER,
  RECOVER_SNAPSHOT_HEADER,
  RECOVER_SNAPSHOT_PARAMETER,
  RECOVER_SOURCE_HEADER,
} from '@holdfast/api/loaded-snapshot';
import { UNSUPPORTED_FIELDS } from '@holdfast/api/unsupported-fields';
import { HANDLERS } from '@holdfast/core/node/handlers';
import { validateFields } from '@holdfast/core/requests/kernel/validation/fields';
import { lackingFields } from './vault-fields.ts';

const EVERYWHERE = [
  READ_SNAPSHOT_PARAMETER,
  RECOVER_SNAPSHOT_HEADER,
  RECOVER_SNAPSHOT_PARAMETER,
  RECOVER_SOURCE_HEADER,
];

const LACKING = lackingFields(HANDLERS.routes.map(({ endpoint }) => endpoint)).filter(
  ({ name }) => !EVERYWHERE.includes(name.toLowerCase()),
);

const shown = (endpoint: Endpoint, name: string) => `${endpoint.backend} ${endpoint.path} ${name}`;

test('each field that a declaration lacks has a row', () => {
  const unlisted = LACKING.filter(({ row }) => row === undefined);
  assert.deepEqual(
    unlisted.map(({ endpoint, name }) => shown(endpoint, name)),
    [],
  );
});

test('each listed field is refused when it is set, unless it is harmless, and passes with a zero value', () => {
  assert.ok(LACKING.length > 0);
  for (const { endpoint, operation, name, row } of LACKING) {
    const required = Object.entries(endpoint.fields).filter(([, field]) => field.required);
    const send = (value: unknown) => {
      const [outer = '', inner] = name.split('.');
      const body = { ...Object.fromEntries(required.map(([one]) => [one, '1'])) };
      const sent = { ...body, [outer]: inner === undefined ? value : [{ [inner]: value }] };
      return validateFields(endpoint, operation, {}, sent, {});
    };
    for (const zero of [null, '', 0, '0', false, 'false', [], [''], {}, ...(row?.defaults ?? [])]) send(zero);
    for (const value of ['x', 7, true, ['x'], { a: 'b' }]) {
      if (row?.kind === 'harmless') send(value);
      else
        assert.throws(() => send(value), { status: 400, message: /is not supported/ }, shown(endpoint, name));
    }
  }
});

test('no row names a field that is declared by now', () => {
  const unused = UNSUPPORTED_FIELDS.flatMap((row) =>
    row.names.filter((name) => !LACKING.some((lacking) => lacking.row === row && lacking.name === name)),
  );
  assert.deepEqual(unused, []);
});
