/** Requests that could block other clients. A case prepares what it needs, then runs while the stalls are measured. */

import { randomBytes } from 'node:crypto';
import type { Client } from '../rig/client.ts';
import { firstUseCases } from './first-uses.ts';
import { wholeStoreCases } from './whole-store.ts';

export type Case = {
  readonly name: string;
  readonly prepare?: (client: Client) => Promise<unknown>;
  readonly run: (client: Client) => Promise<unknown>;
};

export type Sizes = { readonly keys: number; readonly entities: number };

const MIB = 1024 * 1024;
const POLICY_PATHS = 15_000;
const BATCH_ITEMS = 7500;
const GROUP_MEMBERS = 3000;
const TOKENS = 3000;

export function casesOf({ keys, entities }: Sizes, cleanup: AsyncDisposableStack): readonly Case[] {
  return [
    { name: 'nothing but the pings', run: () => new Promise((resolve) => setTimeout(resolve, 1000)) },
    {
      name: `LIST of ${keys} secrets`,
      run: (client) => client.json('LIST', 'secret/metadata'),
    },
    {
      name: `LIST of ${entities} entities`,
      prepare: (client) =>
        client.many(entities, (n) => client.call('POST', 'identity/entity', { name: `person-${n}` })),
      run: (client) => client.json('LIST', 'identity/entity/id'),
    },
    ...groupCases(),
    ...tokenCases(),
    {
      name: '30 passwords are hashed and checked',
      prepare: (client) => client.call('POST', 'sys/auth/people', { type: 'userpass' }),
      run: (client) =>
        client.many(30, async (n) => {
          const body = { password: `password ${n}` };
          await client.call('POST', `auth/people/users/u${n}`, body);
          await client.call('POST', `auth/people/login/u${n}`, body);
        }),
    },
    ...policyCases(),
    ...bodyCases(),
    ...transitCases(),
    ...importCases(),
    ...firstUseCases(cleanup),
    ...pkiCases(keys),
    ...wholeStoreCases(cleanup),
  ];
}

/**
 * Returns a handler that ignores refusals with these statuses. Any other failure is rethrown, or it would look like a short
 * stall.
 */
function unlessRefused(...statuses: readonly number[]): (failure: Error) => void {
  return (failure) => {
    if (!statuses.some((status) => failure.message.includes(`: ${status} {`))) throw failure;
  };
}

function groupCases(): readonly Case[] {
  const ids: string[] = [];
  return [
    {
      name: `group gets ${GROUP_MEMBERS} members`,
      prepare: (client) =>
        client.many(GROUP_MEMBERS, async () =>
          ids.push((await client.json('POST', 'identity/entity', {})).data.id),
        ),
      run: (client) => client.call('POST', 'identity/group/name/g', { member_entity_ids: ids }),
    },
    {
      name: `group loses ${GROUP_MEMBERS} members`,
      run: (client) => client.call('POST', 'identity/group/name/g', { member_entity_ids: [] }),
    },
  ];
}

function tokenCases(): readonly Case[] {
  return [
    {
      name: `tokens: LIST of ${TOKENS} accessors`,
      prepare: (client) => client.many(TOKENS, () => client.call('POST', 'auth/token/create', { ttl: '1h' })),
      run: (client) => client.call('LIST', 'auth/token/accessors'),
    },
    { name: 'tokens: tidy', run: (client) => client.call('POST', 'auth/token/tidy') },
    {
      name: `tokens: ${TOKENS} are revoked by prefix`,
      run: (client) => client.call('POST', 'sys/leases/revoke-prefix/auth/token/create'),
    },
  ];
}

function policyCases(): readonly Case[] {
  const rules = Array.from(
    { length: POLICY_PATHS },
    (_, n) => `path "plain/team-${n}/*" { capabilities = ["read"] }\n`,
  );
  let token: string;
  return [
    {
      name: `policy of ${POLICY_PATHS} paths is written`,
      run: (client) => client.call('PUT', 'sys/policies/acl/large', { policy: rules.join('') }),
    },
    {
      name: 'policy: a token with it is made and used',
      run: async (client) => {
        token = (await client.json('POST', 'auth/token/create', { policies: ['large'] })).auth.client_token;
        await client.call('POST', 'sys/capabilities', { token, paths: ['plain/team-7/x'] });
      },
    },
    {
      name: 'policy: the token is used again',
      run: (client) => client.call('POST', 'sys/capabilities', { token, paths: ['plain/team-8/x'] }),
    },
  ];
}

/** Bodies near the limit of requests. The largest are refused by limits of their own; others must not wait for it. */
function bodyCases(): readonly Case[] {
  const sent = (name: string, body: () => string | Buffer): Case => {
    let text: string | Buffer;
    return {
      name,
      prepare: async () => {
        text = body();
      },
      run: (client) => client.call('POST', 'plain/large', text).catch(unlessRefused(400, 413)),
    };
  };
  const members = (count: number, member: (n: number) => string): string =>
    `{${Array.from({ length: count }, (_, n) => member(n)).join(',')}}`;
  return [
    sent('body of 900 kB in one text', () => JSON.stringify({ value: 'x'.repeat(900_000) })),
    sent('body of 31 MB in one text', () => JSON.stringify({ value: 'x'.repeat(31 * MIB) })),
    sent('body of 30 MB in 60 texts', () => members(60, (n) => `"k${n}":"${'x'.repeat(MIB / 2)}"`)),
    sent('body of 30 MB of escaped letters', () => members(60, (n) => `"k${n}":"${'\\n'.repeat(MIB / 4)}"`)),
    sent('body of 14000 short members', () => members(14_000, (n) => `"key-${n}":"value ${n}"`)),
    sent('body of 14000 exact numbers', () => members(14_000, (n) => `"key-${n}":1${'0'.repeat(30)}.${n}`)),
    { name: 'body of 14000 exact numbers is read back', run: (client) => client.call('GET', 'plain/large') },
    sent('body of 30 MB of exact numbers', () => members(14_000, (n) => `"k${n}":1${'0'.repeat(2200)}`)),
    sent('body of 30 MB of members', () => members(1_500_000, (n) => `"k${n}":"value"`)),
    sent('body of 30 MB of blanks', () => `{${' '.repeat(30 * MIB)}"a":1}`),
    sent('body of 30 MB with a wrong byte at its end', () =>
      Buffer.from(`{${'       \n'.repeat((30 * MIB) / 8)}"a":"\xe9"}`, 'latin1'),
    ),
  ];
}

function transitCases(): readonly Case[] {
  const plaintext = (bytes: number): string => randomBytes(bytes).toString('base64');
  const batch = { batch_input: Array.from({ length: BATCH_ITEMS }, () => ({ plaintext: plaintext(32) })) };
  let ciphertext: string;
  return [
    {
      name: `transit: batch of ${BATCH_ITEMS} items`,
      run: (client) => client.json('POST', 'transit/encrypt/aes', batch),
    },
    {
      name: 'transit: plaintext of 900 kB',
      run: (client) => client.json('POST', 'transit/encrypt/aes', { plaintext: plaintext(900_000) }),
    },
    {
      name: 'transit: plaintext of 3 MB',
      run: (client) => client.json('POST', 'transit/encrypt/aes', { plaintext: plaintext(3 * MIB) }),
    },
    {
      name: 'transit: ciphertext of 3 MB',
      prepare: async (client) => {
        ({ ciphertext } = (
          await client.json('POST', 'transit/encrypt/aes', { plaintext: plaintext(3e6) })
        ).data);
      },
      run: (client) => client.json('POST', 'transit/decrypt/aes', { ciphertext }),
    },
    {
      name: 'transit: three mounts make 30 RSA keys',
      prepare: async (client) => {
        for (const mount of ['one', 'two', 'three'])
          await client.call('POST', `sys/mounts/${mount}`, { type: 'transit' });
      },
      run: (client) =>
        client.many(30, (n) =>
          client
            .call('POST', `${['one', 'two', 'three'][n % 3]}/keys/k${n}`, { type: 'rsa-2048' })
            .catch(unlessRefused(429, 503)),
        ),
    },
  ];
}

function pkiCases(keys: number): readonly Case[] {
  const revoked = Math.ceil(keys / 10);
  const alt_names = Array.from({ length: 999 }, (_, n) => `host-${n}.example.com`);
  const issue = (client: Client, more = {}) =>
    client.json('POST', 'pki/issue/web', { common_name: 'web.example.com', ...more });
  return [
    {
      name: 'PKI makes its first root',
      prepare: (client) => client.call('POST', 'sys/mounts/pki', { type: 'pki' }),
      run: (client) =>
        client.call('POST', 'pki/root/generate/internal', { common_name: 'Root CA', key_type: 'ec' }),
    },
    {
      name: 'PKI issues for 1000 names',
      prepare: (client) =>
        client.call('POST', 'pki/roles/web', { key_type: 'ec', allow_any_name: true, ttl: '24h' }),
      run: (client) => issue(client, { alt_names }),
    },
    {
      name: `PKI builds a CRL of ${revoked}`,
      prepare: (client) =>
        client.many(revoked, async () =>
          client.call('POST', 'pki/revoke', { serial_number: (await issue(client)).data.serial_number }),
        ),
      run: (client) => client.call('GET', 'pki/crl/pem'),
    },
  ];
}

function importCases(): readonly Case[] {
  const each = (count: number, value: unknown) =>
    Object.fromEntries(Array.from({ length: count }, (_, n) => [n + 1, value]));
  const metadata = { current_version: 1000, versions: each(1000, { created_time: '2020-01-01T00:00:00Z' }) };
  const secret = {
    mount: 'secret',
    path: 'imported',
    metadata,
    documents: each(256, { value: 'x'.repeat(1000) }),
  };
  return [
    {
      name: 'import of a secret with 1000 versions',
      run: (client) => client.call('POST', 'sys/import/secret', secret),
    },
    {
      name: 'import writes its journal',
      run: (client) =>
        client.call('POST', 'sys/import/journal/large', { entries: each(500, 'x'.repeat(65)) }),
    },
  ];
}
