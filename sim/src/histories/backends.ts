/** How a history writes, deletes, finds and uses the entries of each type of mount. */

import type { OperationName } from '@holdfast/api';
import type { Json } from '@holdfast/core/model/logical/request';
import type { Answer } from '@holdfast/core/testing/sites';
import type { AuthType, EngineType, MountType } from './steps.ts';

/** A request. Its path may end in `?version=N`. */
export type Call = readonly [operation: OperationName, path: string, body?: Json];

export type Send = (...call: Call) => Promise<Answer>;

/** An item that a mount holds, and the request that reads it, or decrypts or signs with it. */
export type Usable = { readonly id: number; readonly use: Call };

export type Engine = {
  /** The path that a policy must allow for the use of an entry. */
  readonly usePath: (name: string) => string;
  /** Returns the evidence by which `find` recognizes the item. */
  write(send: Send, name: string, id: number, exists: boolean): Promise<string>;
  /** `evidence` has the items that were ever written under this name, in any mount of this type. */
  find(send: Send, name: string, evidence: ReadonlyMap<string, number>): Promise<readonly Usable[]>;
};

export type AuthMethod = {
  /** Sets the policies, and adds the credential if there is one. */
  write(send: Send, name: string, policies: readonly string[], credential?: string): Promise<unknown>;
  login(name: string, credential: string): Call;
};

/** The path by which `recover` names an entry. */
export const ENTRY_PATHS: Readonly<Record<MountType, string>> = {
  kv: '',
  'kv-v2': 'data/',
  transit: 'keys/',
  totp: 'keys/',
  pki: 'issuer/',
  userpass: 'users/',
  approle: 'role/',
};

export const PKI_ROLE: Call = [
  'update',
  'roles/web',
  { allow_any_name: true, key_type: 'ec', ttl: '1h', no_store: true },
];

const TOTP_KEY = 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP';

export const ENGINES: Readonly<Record<EngineType, Engine>> = {
  kv: {
    usePath: (name) => name,
    write: (send, name, id) => send('update', name, { value: `secret ${id}` }).then(() => `secret ${id}`),
    find: async (send, name, evidence) =>
      known(evidence, (await send('read', name)).text('data.value'), ['read', name]),
  },
  'kv-v2': {
    usePath: (name) => `data/${name}`,
    write: (send, name, id) =>
      send('update', `data/${name}`, { data: { value: `secret ${id}` } }).then(() => `secret ${id}`),
    async find(send, name, evidence) {
      const found: Usable[] = [];
      const latest = await send('read', `data/${name}`);
      const count = Number(latest.at('data.metadata.version') ?? 0);
      for (let version = count; version > 0; version--) {
        const use: Call = ['read', `data/${name}?version=${version}`];
        found.push(
          ...known(evidence, (version === count ? latest : await send(...use)).text('data.data.value'), use),
        );
      }
      return found;
    },
  },
  transit: {
    usePath: (name) => `decrypt/${name}`,
    async write(send, name, _id, exists) {
      await (exists ? send('update', `keys/${name}/rotate`) : send('update', `keys/${name}`));
      return (await send('update', `encrypt/${name}`, { plaintext: 'c2VjcmV0' })).text('data.ciphertext');
    },
    async find(send, name, evidence) {
      const found: Usable[] = [];
      for (const [ciphertext, id] of evidence) {
        const use: Call = ['update', `decrypt/${name}`, { ciphertext }];
        const { status } = await send(...use);
        if (status === 200) found.push({ id, use });
        else if (status !== 400) break;
      }
      return found;
    },
  },
  totp: {
    usePath: (name) => `code/${name}`,
    write: (send, name, id) =>
      send('update', `keys/${name}`, { key: TOTP_KEY, account_name: `account ${id}` }).then(
        () => `account ${id}`,
      ),
    find: async (send, name, evidence) =>
      known(evidence, (await send('read', `keys/${name}`)).text('data.account_name'), [
        'read',
        `code/${name}`,
      ]),
  },
  pki: {
    usePath: (name) => `issuer/${name}/issue/web`,
    async write(send, name, id) {
      const body = { common_name: `CA ${id}`, issuer_name: name, key_type: 'ec', ttl: '100h' };
      return (await send('update', 'root/generate/internal', body)).text('data.certificate').trim();
    },
    async find(send, name, evidence) {
      const certificate = (await send('read', `issuer/${name}`)).text('data.certificate').trim();
      return known(evidence, certificate, ['update', `issuer/${name}/issue/web`, { common_name: 'web' }]);
    },
  },
};

export const AUTH_METHODS: Readonly<Record<AuthType, AuthMethod>> = {
  userpass: {
    write: (send, name, token_policies, password) =>
      send('update', `users/${name}`, { token_policies, token_type: 'batch', ...(password && { password }) }),
    login: (name, password) => ['update', `login/${name}`, { password }],
  },
  approle: {
    async write(send, name, token_policies, secret_id) {
      await send('update', `role/${name}`, { role_id: name, token_policies, token_type: 'batch' });
      if (secret_id !== undefined) await send('update', `role/${name}/custom-secret-id`, { secret_id });
    },
    login: (role_id, secret_id) => ['update', 'login', { role_id, secret_id }],
  },
};

export async function deleteEntry(send: Send, type: MountType, name: string): Promise<void> {
  if (type === 'transit') await send('update', `keys/${name}/config`, { deletion_allowed: true });
  await send('delete', (type === 'kv-v2' ? 'metadata/' : ENTRY_PATHS[type]) + name);
}

function known(evidence: ReadonlyMap<string, number>, seen: string, use: Call): readonly Usable[] {
  const id = evidence.get(seen);
  return id === undefined ? [] : [{ id, use }];
}
