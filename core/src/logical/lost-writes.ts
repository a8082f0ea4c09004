/** What a type of mount says about writes that a failover lost: how they are put back, and which were revocations. */
import type { Tx } from '../barrier/store.ts';
import { type Bytes, equalConstantTime } from '../base/bytes.ts';
import type { Context } from './context.ts';

/** A mount on the serving cluster. `untouched`: the rows in question are here as they were before the lost writes. */
export type Mending = Pick<Context, 'env' | 'tx' | 'view' | 'mount'> & { readonly untouched: boolean };

/** The rows of one path as the former primary left them, by key below the mount; undefined for a deleted one. */
export type LostRows = ReadonlyMap<string, Bytes | undefined>;

export type PutBackPlan = {
  readonly action: 'write' | 'delete' | 'undelete' | 'destroy';
  readonly state: 'ready' | 'conflict' | 'same';
  /** What people call the thing, where its path has only an id. */
  readonly name?: string | undefined;
  /** Why it is a conflict, when there is more to say than that this cluster has changed the rows. */
  readonly danger?: string;
  /** Keys beside those of the lost rows whose state `apply` replaces. */
  readonly replaces?: readonly string[];
  /** Writes into the transaction that the plan was made in. Refusal when a conflict must not be overwritten. */
  readonly apply: () => Promise<void> | void;
};

export type PutBack = {
  /** What operators call the thing at a path: "secret", "key". */
  readonly kind: string;
  /** The request path, below the mount, that a key belongs to; undefined for a key that is not put back. */
  readonly pathOf: (key: string, mount: Mending['mount']) => string | undefined;
  /** Undefined when the rows hold nothing to put back. */
  readonly plan: (at: Mending, rows: LostRows) => Promise<PutBackPlan | undefined>;
};

export type RevivedCredential = {
  readonly kind: string;
  /** Never the credential itself. */
  readonly name: string;
  /** Where it was issued; the mount when absent. */
  readonly path?: string;
  readonly revoke: () => unknown;
};

/** The credential that works here, although the former primary ended it by leaving `lost` at `key`. */
export type FindRevived = (
  at: Mending,
  key: string,
  lost: Bytes | undefined,
) => Promise<RevivedCredential | undefined>;

/** The plan for rows that mean the same on either cluster. */
export async function copyRows({ view, untouched }: Mending, rows: LostRows): Promise<PutBackPlan> {
  return {
    action: [...rows.values()].every((value) => value === undefined) ? 'delete' : 'write',
    state: (await hasRows(view, rows)) ? 'same' : untouched ? 'ready' : 'conflict',
    apply() {
      for (const [key, value] of rows) {
        if (value === undefined) view.delete(key);
        else view.put(key, value);
      }
    },
  };
}

/** For things that are one row each, `<stored><name>`, and that clients write at `<path><name>`. */
export function namedRows(kind: string, stored: string, path: string): PutBack {
  return {
    kind,
    pathOf: (key) => (key.startsWith(stored) ? path + key.slice(stored.length) : undefined),
    plan: copyRows,
  };
}

/** The same things as credentials. */
export function deletedRows(kind: string, stored: string): FindRevived {
  return async ({ view, untouched }, key, lost) =>
    key.startsWith(stored) && lost === undefined && untouched
      ? { kind, name: key.slice(stored.length), revoke: () => view.delete(key) }
      : undefined;
}

export function sameValue(a: Bytes | undefined, b: Bytes | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalConstantTime(a, b);
}

async function hasRows(view: Tx, rows: LostRows): Promise<boolean> {
  for (const [key, value] of rows) if (!sameValue(await view.get(key), value)) return false;
  return true;
}
