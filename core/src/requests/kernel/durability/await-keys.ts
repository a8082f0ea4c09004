/**
 * Delays a response while it depends on a new encryption key or paths filter that the secondaries have not confirmed, so that a
 * failover cannot lose a key that a client has already used (invariant R34). A `Pass` is the state of one request, and its
 * `touched` lists the storage keys that the request has read and written.
 */

import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { revisedIn } from '../../../model/mounts/filter-revisions.ts';
import { publicType } from '../../../model/mounts/mount.ts';
import { KEY_TEXT } from '../../../replication/dr/keys/texts.ts';
import { KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, withoutWrites } from '../../../storage/barrier/store.ts';
import { type TouchedKeys, TrackedTx } from '../../../storage/barrier/tracked-tx.ts';
import type { Pass } from '../matrix/pass.ts';
import { envelope } from '../response/envelope.ts';
import { demandOfMount } from './mount-demands.ts';

export function awaitKeys(pass: Pass): Promise<void> | undefined {
  const { touched, core } = pass;
  if (touched === undefined) return undefined;
  if (pass.target.mount.type === 'system') {
    const filters = revisedIn(touched.written);
    if (filters.length > 0)
      return core.replication.performance.confirmFilters(filters).then((warnings) => {
        for (const warning of warnings) warnKeepingStatus(pass, warning);
        return awaitKeyReplication(pass, touched);
      });
  }
  return core.replication.keys.isIdle ? undefined : awaitKeyReplication(pass, touched);
}

/**
 * Wraps a handler's ExternalContext so that it works in the request's namespace, and so that the storage keys of its own
 * transactions are tracked too.
 */
export function trackedExternalContext(
  { touched, request: { namespace } }: Pass,
  external: ExternalContext,
): ExternalContext {
  if (touched === undefined && namespace === undefined) return external;
  const tracked = (tx: ReadTx) => {
    const root = inNamespace(withoutWrites(tx), undefined);
    return inNamespace(touched === undefined ? root : new TrackedTx(root, touched), namespace);
  };
  const { readAll, writeAll, instance } = external;
  return {
    ...external,
    read: (work) => readAll(async (tx) => work(await instance.view(tracked(tx)))),
    readAll: (work) => readAll((tx) => work(tracked(tx))),
    write: (work) => writeAll(async (tx) => work(await instance.view(tracked(tx)))),
    writeAll: (work) => writeAll((tx) => work(tracked(tx))),
  };
}

async function awaitKeyReplication(pass: Pass, { read, written }: TouchedKeys): Promise<void> {
  const { keys } = pass.core.replication;
  if (written.length > 0) {
    const warning = await keys.afterWrite(written);
    if (warning !== undefined) return warn(pass, warning);
  }
  if (pass.envelope === undefined && pass.response?.raw === undefined && pass.response?.bare === undefined)
    return;
  if (onlyDescribes(pass)) {
    const names = await keys.unprotectedAmong(read);
    if (names.length > 0) warn(pass, KEY_TEXT.unprotected(names));
    return;
  }
  // A batch token is a ciphertext under the newest key of the keyring.
  const used = pass.auth?.token_type === 'batch' ? [...read, KEYRING_KEY] : read;
  await keys.beforeUse(used, demandOfMount(pass.core, pass.target.mount));
}

/** Whether the response shows only settings or public keys, and nothing that was produced with a key. */
function onlyDescribes({ request, target, core }: Pass): boolean {
  if (request.operation !== 'read') return request.operation === 'list';
  if (target.declaration.access === 'unauthenticated') return true;
  const backend = backendAt(core.backends, target.mount);
  return (
    backend?.keys.keyMaterial.some(({ material }) =>
      material?.describedAt?.includes(target.route.endpoint.path),
    ) === true
  );
}

/** Adds a warning without turning a 204 into a 200. */
function warnKeepingStatus(pass: Pass, warning: string): void {
  const { response } = pass;
  if (response?.status === 204)
    pass.response = { ...response, warnings: [...(response.warnings ?? []), warning] };
  else warn(pass, warning);
}

/** Adds a warning to a response that is already composed. A response without content gets a body, as in every release. */
function warn(pass: Pass, warning: string): void {
  const { response, request, target } = pass;
  if (response === undefined || response.bare !== undefined || response.raw !== undefined) return;
  const whole =
    pass.envelope ??
    envelope({
      requestId: request.id,
      response,
      auth: undefined,
      leaseId: '',
      leaseSeconds: 0,
      renewable: false,
      warnings: response.warnings ?? [],
      mountType: publicType(target.mount),
    });
  const before = Array.isArray(whole['warnings']) ? whole['warnings'] : [];
  pass.envelope = { ...whole, warnings: [...before, warning] };
  if (response.status === 204) pass.response = { ...response, status: 200 };
}
