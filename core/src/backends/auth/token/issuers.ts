/** Asks the auth method or engine that issued a token or lease whether its stored users and roles refuse a renewal. */
import { Refusal } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { mountView } from '../../../model/mounts/split-view.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import type { Issuers } from '../../../model/tokens/deps.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import { getRole } from './role.ts';

/** `node.backends` is read only for a question, because a node loads them after its start. */
export function issuersOf(node: { readonly backends: readonly Backend[] }): Issuers {
  return {
    async refuseToken(tx, token) {
      if (token.role !== '')
        return (await getRole(inNamespace(tx, token.namespace), token.role)) === undefined;
      const mount = (await findMountInCluster(tx, token.path))?.mount;
      return (
        mount !== undefined &&
        refuses(tx, node.backends, mount, (backend, view) => backend.mustAdmitRenewal?.(view, token))
      );
    },
    refuseLease: (tx, mount, internal) =>
      refuses(tx, node.backends, mount, (backend, view) => backend.secrets?.times?.(internal, view)),
  };
}

async function refuses(
  tx: ReadTx,
  backends: readonly Backend[],
  mount: MountEntry,
  ask: (backend: Backend, view: Tx) => Promise<unknown> | undefined,
): Promise<boolean> {
  const backend = backendAt(backends, mount);
  if (mount.closed) return true;
  if (backend === undefined) return false;
  const view = await mountView(
    withoutWrites(inNamespace(tx, mount.namespace)),
    mount,
    backend.keys.localPaths,
  );
  try {
    await ask(backend, view);
    return false;
  } catch (error) {
    if (error instanceof Refusal && error.status === 400) return true;
    throw error;
  }
}
