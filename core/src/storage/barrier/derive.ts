/**
 * Caches values that many transactions compute from the same entries. A value is cached by its `kind` and `name`, its namespace,
 * and whether the cluster is outside any performance replication set (`isOutsideSet`) (docs/decisions/0126-derived-values.md).
 */
import { inNamespace } from './namespace-view.ts';
import type { DerivedKind, ReadTx } from './store.ts';

/**
 * The result of `compute`, which the barrier keeps until a commit changes anything that it read. It is shared, and so read-only.
 *
 * `compute` depends only on `name`, the namespace, and what it reads through the transaction that it is given: not on the time.
 * It reads nothing below `own/`, and no key material, since the wrapper that records which keys a request uses (`TrackedTx`) does
 * not see its reads. A failure is not kept.
 */
export function derive<T>(
  tx: ReadTx,
  kind: DerivedKind<T>,
  name: string,
  compute: (tx: ReadTx) => Promise<T>,
): Promise<T> {
  const { namespace, isOutsideSet } = tx;
  const scope = namespace === undefined ? '' : JSON.stringify([namespace.id, namespace.path]);
  const derived = inNamespace(tx, undefined).derived?.({
    key: [kind.name, isOutsideSet ? '' : 'set', scope, name].join(' '),
    kind,
    reader: namespace,
    isOutsideSet,
    compute: (root) => compute(inNamespace(root, namespace)),
  });
  return derived ?? compute(tx);
}
