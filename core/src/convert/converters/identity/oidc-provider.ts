/**
 * Converts the OIDC provider from Vault or OpenBao. References are not checked: one to a deleted entity, or to an excluded
 * assignment or scope, grants nothing.
 */

import {
  ALLOW_ALL,
  ASSIGNMENT_FIELDS,
  assignments,
  CLIENT_FIELDS,
  DEFAULT_PROVIDER,
  PROVIDER_FIELDS,
  type Provider,
  providers,
  replaceClient,
  SCOPE_FIELDS,
  scopes,
} from '../../../backends/engines/identity/oidc/provider/entries.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { keyNameOf } from './oidc-tokens.ts';

export const PROVIDER_KEYS = {
  assignments: 'oidc_provider/assignment/',
  scopes: 'oidc_provider/scope/',
  clients: 'oidc_provider/client/',
  providers: 'oidc_provider/provider/',
} as const;

export const OIDC_PROVIDER_SECTIONS: readonly Section[] = [
  { entries: PROVIDER_KEYS.assignments + ALLOW_ALL, skipped: 'it is built in, and cannot be changed' },
  { entries: PROVIDER_KEYS.assignments, path: 'oidc/assignment/', convert: convertAssignment },
  { entries: PROVIDER_KEYS.scopes, path: 'oidc/scope/', convert: convertScope },
  { entries: PROVIDER_KEYS.clients, path: 'oidc/client/', convert: convertClient },
  { entries: PROVIDER_KEYS.providers, convert: convertProvider },
];

/** The other type, 0, is confidential. */
export const PUBLIC_CLIENT = 1;

async function convertAssignment(item: Item): Promise<void> {
  putJson(item.tx, assignments.prefix + item.name, entryOf(ASSIGNMENT_FIELDS, item.stored()));
}

async function convertScope(item: Item): Promise<void> {
  putJson(item.tx, scopes.prefix + item.name, entryOf(SCOPE_FIELDS, item.stored()));
}

async function convertClient(item: Item): Promise<void> {
  const stored = item.stored().ignore('name', 'namespace_id');
  const [isPublic, secret] = [stored.number('type') === PUBLIC_CLIENT, stored.text('client_secret')];
  if (!isPublic && secret === '') throw new Unconvertible('it is confidential, and has no secret');
  if (stored.has('authorization_code') && !stored.flag('authorization_code'))
    throw new Unconvertible('it may not use the authorization code flow, which is the only one in Holdfast');
  if (stored.flag('client_credentials'))
    item.note(
      `oidc/client/${item.name}`,
      'restored without client_credentials: Holdfast has only the authorization code flow',
    );
  await replaceClient(item.tx, item.name, {
    id: stored.text('client_id'),
    ...(!isPublic && { secret }),
    ...entryOf(CLIENT_FIELDS, stored, { key: await keyNameOf(item, stored) }),
  });
}

async function convertProvider(item: Item): Promise<void> {
  const put = (provider: Provider) => putJson(item.tx, providers.prefix + item.name, provider);
  const isConverted = await item.part(`oidc/provider/${item.name}`, async () =>
    put(entryOf(PROVIDER_FIELDS, item.stored())),
  );
  // Without an entry it would allow every client.
  if (!isConverted && item.name === DEFAULT_PROVIDER) put(defaultsOf(PROVIDER_FIELDS));
}
