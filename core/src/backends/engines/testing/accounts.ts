/**
 * A minimal test engine that creates accounts on an external service, and a fake of that service. The engine has every obligation
 * of the real ones. The service may refuse, hang, or execute a command without responding.
 */

import { declare } from '@holdfast/api';
import { utf8 } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import type { Outside } from '../../../base/outside.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { keyTable } from '../../../model/logical/key-table.ts';
import type { Json } from '../../../model/logical/request.ts';

const creds = declare({
  backend: 'accounts',
  path: 'creds/{role}',
  synopsis: 'Makes an account.',
  description: 'Makes an account on the server, which ends with its lease.',
  fields: { role: { type: 'string', in: 'path', description: 'Name of the role.' } },
  operations: { read: { summary: 'Make an account.', access: 'token' } },
});

const TTL_MS = 60_000;

async function order(verb: string, body: Json, world: ExternalContext): Promise<void> {
  const question = {
    method: 'POST',
    url: `https://accounts.test/${verb}`,
    body: JSON.stringify(body),
  } as const;
  const { status } = await world.outside.http(question, world.signal);
  if (status !== 200) throw new Refusal(502, `the account server answers with ${status}`);
}

export const accountsBackend: Backend = {
  name: 'accounts',
  kind: 'secret',
  version: 'v1.0.0+builtin',
  keys: keyTable([]),
  routes: [
    route(creds, {
      read: withExternalCall({
        prepare: async ({ env, fields }) => ({ user: `v-${fields.role}-${uuid(env.entropy)}` }),
        leaseData: (account) => account,
        async call(account, world) {
          await order('create', account, world);
          return account;
        },
        handle: async (_context, account) => ({
          data: account,
          lease: { ttlMs: TTL_MS, maxTtlMs: 10 * TTL_MS, renewable: true, internal: account },
        }),
      }),
    }),
  ],
  secrets: {
    async revoke(account, world) {
      world.refuseInCopy?.();
      await order('drop', account, world);
    },
    renew: (account, until, world) => order('extend', { ...account, until }, world),
  },
};

/** How the server handles a command. */
export type Behaviour = 'obeys' | 'refuses' | 'hangs' | 'obeys in silence';

export type AccountServer = Outside & {
  /** By name: how often each account was created, and the expiry it was given. */
  readonly accounts: Map<string, { readonly made: number; readonly until?: number }>;
  /** Called before each command. The default is `obeys`. */
  behave: (verb: string, user: string) => Behaviour;
  /** Delays a command in transit. It is executed even if the caller has stopped waiting. */
  delay: (verb: string) => Promise<void> | undefined;
};

export function accountServer(): AccountServer {
  const server: AccountServer = {
    ...unreachableOutside,
    accounts: new Map(),
    behave: () => 'obeys',
    delay: () => undefined,
    async http({ url, body = '{}' }, signal) {
      const verb = new URL(url).pathname.slice(1);
      const { user, until } = JSON.parse(body) as { readonly user: string; readonly until?: number };
      await server.delay(verb);
      const behaviour = server.behave(verb, user);
      if (behaviour === 'refuses') return { status: 500, headers: {}, body: utf8('') };
      if (behaviour !== 'hangs') obey(verb, user, until);
      if (behaviour === 'obeys') return { status: 200, headers: {}, body: utf8('') };
      return new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Fault('accounts.test does not answer')), {
          once: true,
        });
      });
    },
  };

  function obey(verb: string, user: string, until: number | undefined): void {
    const known = server.accounts.get(user);
    if (verb === 'create') server.accounts.set(user, { made: (known?.made ?? 0) + 1 });
    else if (verb === 'drop') server.accounts.delete(user);
    else if (known !== undefined && until !== undefined) server.accounts.set(user, { ...known, until });
  }

  return server;
}
