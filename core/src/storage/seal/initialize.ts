/**
 * The init of an empty storage: generates the shares of the root key, and writes the first commit. Strict recovery keys cannot
 * decrypt the root key. In a self-initialization (`selfInitBy`) a node initializes itself from its configuration: nobody gets the
 * shares (`unissued`), and the storage is marked as unfinished until the configuration is applied. `awaitsData` marks a cluster
 * that only waits for a backup or an initial sync.
 */

import { messageOf } from '@holdfast/api/values';
import { assert } from '../../base/assert.ts';
import { type Bytes, toBase64, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  type BarrierControl,
  SEAL_CONFIG_KEY,
  SEALED_ROOT_KEY,
  WRAPPED_ROOT_KEY,
} from '../barrier/barrier.ts';
import { putJson } from '../barrier/json-entry.ts';
import { markAwaitingData } from './awaiting-data.ts';
import type { InitOptions, InitResult, SealHooks } from './control.ts';
import { markUnfinished } from './self-init-marker.ts';
import { putSetup } from './setup.ts';
import { generateShareSet } from './share-set.ts';

/** `wrappedRootKey` is undefined under a Shamir seal. */
export type FirstKeys = { readonly rootKey: Bytes; readonly wrappedRootKey: Bytes | undefined };

/** Logged at init, because Vault's CLI does not say this and its users expect otherwise. */
const CAN_DECRYPT =
  'a quorum of the recovery keys can decrypt the data without the key service: protect them like unseal keys';

const PREPARED_TOKEN = /^[A-Za-z0-9]{24,128}$/;

/** Validates a root token that the caller has generated. `field` names it in the Refusal. */
export function checkPreparedToken(field: string, token: string | undefined): void {
  if (token !== undefined && !PREPARED_TOKEN.test(token))
    throw badRequest(`${field} must be 24 to 128 letters and digits`);
}

/** Initializes the storage, and leaves the barrier sealed. */
export async function initialize(
  barrier: BarrierControl,
  env: Env,
  hooks: Pick<SealHooks, 'prepare' | 'createRootToken'>,
  { rootKey, wrappedRootKey }: FirstKeys,
  options: InitOptions,
): Promise<InitResult> {
  const { rootTokenPgpKey: pgpKey, selfInitBy } = options;
  if (selfInitBy && wrappedRootKey === undefined) throw badRequest('self-initialization needs an auto seal');
  if (pgpKey !== undefined) await checkPgpKey(env, pgpKey);
  const strict = wrappedRootKey !== undefined && options.strict === true;
  const invalid = `invalid ${wrappedRootKey ? 'recovery' : 'seal'} configuration: `;
  const set = await generateShareSet(env, strict ? undefined : rootKey, options, invalid);
  if (await barrier.initialized()) throw badRequest('Vault is already initialized');
  let rootToken = '';
  await barrier.initialize(rootKey, async (tx) => {
    putJson(tx, SEAL_CONFIG_KEY, { ...set.config, ...(selfInitBy && { unissued: true }) });
    if (selfInitBy) markUnfinished(tx, selfInitBy);
    if (selfInitBy || options.isGenerated) putSetup(tx, selfInitBy ? 'self-initialized' : 'generated');
    if (options.awaitsData) markAwaitingData(tx, options.awaitsData);
    tx.put(SEALED_ROOT_KEY, set.sealedRootKey);
    if (wrappedRootKey !== undefined) tx.put(WRAPPED_ROOT_KEY, wrappedRootKey);
    await hooks.prepare(tx);
    rootToken = await hooks.createRootToken(tx, options.preparedRootToken);
  });
  barrier.seal();
  assert(rootToken !== '', 'init created no root token');
  const { shares, threshold } = options;
  const log = env.log.named('core');
  log.write('info', 'security barrier initialized', { shares, threshold });
  if (wrappedRootKey !== undefined && !strict) log.write('info', CAN_DECRYPT);
  if (pgpKey !== undefined) rootToken = toBase64(await env.crypto.pgpEncrypt(pgpKey, utf8(rootToken)));
  return { shares: set.shares, rootToken, strict };
}

/** Refuses a bad key before anything is written. Afterwards the root token would be lost. */
async function checkPgpKey(env: Env, pgpKey: string): Promise<void> {
  try {
    await env.crypto.pgpEncrypt(pgpKey, new Uint8Array());
  } catch (error) {
    throw badRequest(`root token encryption failed: ${messageOf(error)}`);
  }
}
