/**
 * Which mount of a loaded snapshot a path means. Policies name paths, and a path may have had another owner. So a mount counts only
 * with today's UUID and namespace ID, or when nothing has taken its place and the caller may recover it whole.
 */

import { type Namespace, relativeTo } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { ofPartWith } from '../../../model/mounts/part-search.ts';
import { type FoundMount, findMount, mountByUuid } from '../../../model/mounts/table.ts';
import { descend, liveChain } from '../../../model/namespaces/registry.ts';
import type { AccessQuestion } from '../../../model/policy/acl.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';

export type Removed = FoundMount & { readonly question: AccessQuestion };

export function notInSnapshot(): Refusal {
  return new Refusal(
    404,
    'the snapshot does not contain this mount or namespace. An earlier one of the same name is not shown',
  );
}

/** Refusal 404 when `past` lacks the mount, or has it in another namespace. */
export async function confirmSameMount(
  past: ReadTx,
  namespace: Namespace | undefined,
  mount: MountEntry,
): Promise<void> {
  if ((await liveChain(past, namespace)) === undefined) throw notInSnapshot();
  if (mount === SYSTEM_MOUNT) return;
  const then = await mountByUuid(past, mount, mount.uuid);
  if (then === undefined || then.namespace?.id !== mount.namespace?.id) throw notInSnapshot();
}

/** For a path that leads to no mount today. Undefined for a mount that was only moved, or is filtered out here. */
export async function removedMount(
  now: ReadTx,
  past: ReadTx,
  namespace: Namespace | undefined,
  path: string,
): Promise<Removed | undefined> {
  if ((await liveChain(past, namespace)) === undefined) return undefined;
  const { chain, rest } = await descend(past, namespace, path);
  const found = await findMount(inNamespace(past, chain.at(-1) ?? namespace), rest);
  if (found === undefined || (await descend(now, namespace, path)).chain.length > 0) return undefined;
  const { mount } = found;
  if ((await ofPartWith(now, mount, 'uuid', mount.uuid)) !== undefined) return undefined;
  const whole = chain[0]
    ? `sys/namespaces/${relativeTo(namespace, chain[0].path)}`
    : `sys/${mount.table}/${mount.path}`;
  return {
    ...found,
    question: { operation: 'recover', path: whole.slice(0, -1), body: {}, wrapTtlMs: undefined },
  };
}
