/**
 * Recovery of the roles, named keys and provider clients of identity tokens from a snapshot. `past` is the snapshot, `here` the
 * live item, and `later` the writes in between. Old key pairs and replaced client secrets are never recovered. A copy of a role
 * gets a different audience.
 */

import type { Bytes } from '../../../../base/bytes.ts';
import type { Env, Signal } from '../../../../base/env.ts';
import { base62 } from '../../../../base/ids.ts';
import { sameJson } from '../../../../base/json.ts';
import { createScope } from '../../../../base/scope.ts';
import {
  keptRemarks,
  lastStored,
  planByRule,
  type Recoverable,
  type RecoverKey,
  recoverableDocuments,
  requireSameName,
} from '../../../../model/logical/recovery.ts';
import { jsonEntry, parseJsonEntry, putJson } from '../../../../storage/barrier/json-entry.ts';
import { bothPairs, generatePairs, getNamedKey, KEYS, type NamedKey, putNamedKey } from './named-key.ts';
import { CLIENT_IDS, type Client, clients } from './provider/entries.ts';
import { providerPutBack } from './provider/put-back.ts';
import { oidcPutBack } from './put-back.ts';
import { type OidcRole, ROLES } from './role-entry.ts';

const CLIENT_ID_CHARACTERS = 26;

const ROLE = recoverableDocuments<OidcRole>('role', ROLES, 'oidc/role/', {
  rules: oidcPutBack,
  changed: ({ env, here, isCopy }) =>
    isCopy ? { clientId: here?.clientId ?? base62(env.entropy, CLIENT_ID_CHARACTERS) } : undefined,
});

/** Recovers a named key. An existing key gets the snapshot's settings and keeps its key pairs; a deleted one gets new pairs. */
const KEY: Recoverable = {
  kind: 'key',
  folder: 'oidc/key/',
  async plan({ tx, env, past }, from, to) {
    requireSameName(from, to, 'its key pairs do not return');
    const [stored, here] = [await past.view.get(KEYS + from), await getNamedKey(tx, to)];
    if (stored === undefined) return undefined;
    if (here?.pairs === undefined) {
      const apply = async () => tx.put(KEYS + to, await withNewPairs(env, createScope().signal, stored));
      const reason = 'It gets new key pairs, so the tokens that it has signed stay invalid.';
      return { here: here && jsonEntry(here), isSame: false, apply, remarks: [{ effect: 'kept', reason }] };
    }
    const { rotationPeriodMs, verificationTtlMs, allowedClientIds, pairs } = parseJsonEntry<NamedKey>(stored);
    const key = { ...here, rotationPeriodMs, verificationTtlMs, allowedClientIds };
    const nextRotation = Math.min(here.nextRotation, env.clock.now() + rotationPeriodMs);
    return {
      here: jsonEntry(here),
      isSame: sameJson(key, here),
      apply: () => putNamedKey(tx, to, { ...key, nextRotation }),
      remarks: keptRemarks(sameJson(pairs, here.pairs), 'Its later key pairs stay.'),
    };
  },
};

const CLIENT: Recoverable = {
  kind: 'client',
  folder: 'oidc/client/',
  needsLater: true,
  async plan(at, from, to) {
    requireSameName(from, to, 'it returns with its ID and secret');
    const key = clients.prefix + from;
    const past = await at.past.view.get(key);
    if (past === undefined) return undefined;
    const client = withCredentials(past, (await at.view.get(key)) ?? lastStored(at.later, key, past));
    const plan = await planByRule(at, providerPutBack, new Map([[key, jsonEntry(client)]]));
    const isSame = plan?.here !== undefined && sameJson(client, parseJsonEntry(plan.here));
    const isReplaced = !sameJson(client, parseJsonEntry(past));
    return (
      plan && {
        ...plan,
        isSame,
        remarks: keptRemarks(!isReplaced, 'Its later ID and secret stay.'),
      }
    );
  },
};

/** The kinds of item that can be recovered individually. */
export const oidcItems: readonly Recoverable[] = [ROLE, KEY, CLIENT];

/** Recovers a client as part of a whole mount, with its latest ID and secret, and rebuilds the index entry of its ID. */
export const recoverClient: RecoverKey = ({ view, later }, key, value) => {
  if (value === undefined) return;
  const client = withCredentials(value, lastStored(later, key, value));
  putJson(view, key, client);
  putJson(view, CLIENT_IDS + client.id, key.slice(clients.prefix.length));
};

/**
 * Returns the snapshot's client with the latest ID and secret. A client that was created again under its name has new ones, and
 * the former ones may have leaked.
 */
function withCredentials(past: Bytes, last: Bytes = past): object & Pick<Client, 'id'> {
  const [client, { id, secret }] = [parseJsonEntry<Client>(past), parseJsonEntry<Client>(last)];
  const replaced = { ...client, id, secret };
  return client.id === id && client.secret === secret ? client : replaced;
}

/** Gives a recovered key new pairs. With its old ones, the identity tokens of that time would verify again. */
export async function withNewPairs(env: Env, signal: Signal, stored: Bytes): Promise<Bytes> {
  const key = parseJsonEntry<NamedKey>(stored);
  if (key.pairs === undefined) return stored;
  const { algorithm, rotationPeriodMs } = key;
  const pairs = bothPairs(
    await generatePairs({ algorithm, count: 2 }, { env, signal, queueKey: 'recovery' }),
    algorithm,
  );
  return jsonEntry({
    ...key,
    pairs,
    replaced: [],
    nextRotation: env.clock.now() + rotationPeriodMs,
  } satisfies NamedKey);
}
