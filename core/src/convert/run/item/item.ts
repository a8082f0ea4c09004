/**
 * Builds the `Item` that a converter receives for one Vault or OpenBao entry. Everything that it reads through the item is
 * recorded as an input, so that a later run knows whether to convert it again. `contract/converter.ts` documents each member. An
 * attempt holds the transaction, inputs and findings of the entry. A closed item is one that cannot be converted, and is kept in
 * a form that grants nothing. A part is a piece of an item with its own API path.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { foldersAbove } from '../../../base/folders.ts';
import { namespacePath } from '../../../base/namespace.ts';
import { hasClosedItem } from '../../../model/mounts/closed.ts';
import { mountPrefix, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Item, Reporter, SourceMount } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { reportClosed } from '../closing.ts';
import type { ConvertedSource } from '../conversion.ts';
import { LINKS } from '../output/output.ts';
import { type TargetPlugins, whyNotRunnable } from '../plugins.ts';
import type { TablesIndex } from '../tables-index.ts';
import type { Attempt } from './attempt.ts';
import type { Writer } from './writer.ts';

export type ItemDeps = {
  readonly source: ConvertedSource;
  readonly config: Item['config'];
  readonly takenAt: number;
  readonly tables: TablesIndex;
  readonly writer: Writer;
  readonly keepsClosed: boolean | undefined;
  readonly plugins: TargetPlugins | undefined;
};

export function itemOf(
  deps: ItemDeps,
  attempt: Attempt,
  mount: SourceMount,
  name: string,
  value: Bytes,
): Item {
  const { tables, writer, takenAt } = deps;
  const { inputs } = attempt;
  const { namespace } = mount.entry;
  const namespacePrefix = tables.enter(mount, inputs);
  const tx = inNamespace(attempt.tx, namespace);
  const note: Item['note'] = (path, text) =>
    void attempt.findings.notes.push([pathFromRoot(mount, path), text]);
  const isClosed = (path: string) => hasClosedItem(attempt.tx, attempt.env.crypto, pathFromRoot(mount, path));
  return {
    name,
    value,
    stored: () => attempt.stored(value),
    source: attempt.sourceAt(mount.prefix),
    namespaceSource: attempt.sourceAt(namespacePrefix),
    rootSource: attempt.sourceAt(''),
    product: deps.source.product,
    hasPassed(time) {
      inputs?.addTime(time, time <= takenAt);
      return time <= takenAt;
    },
    termKeys() {
      inputs?.addUntracked();
      return deps.source.termKeys();
    },
    termKey(term) {
      const key = deps.source.termKeys().get(term);
      if (key === undefined) inputs?.addUntracked();
      return key;
    },
    mountOf: (path, within) => tables.mountOf(within ? within.namespace : namespace, path, inputs),
    mountOfAlias: (accessor) => tables.mountOfAlias(namespace, accessor, inputs),
    namespaceOf: (id) => tables.namespaceOf(id, inputs),
    namespaces: () => tables.namespaces(inputs),
    at: (other) => itemOf(deps, attempt, other, name, value),
    isExcluded: (path) => attempt.isExcluded(pathFromRoot(mount, path), namespacePath(namespace)),
    part: (path, work) => attempt.part(pathFromRoot(mount, path), namespacePath(namespace), work),
    note,
    close: (path, reason, accessors) => attempt.close([pathFromRoot(mount, path), reason], accessors),
    async needPlugin(path, id) {
      const reason = await whyNotRunnable(attempt, deps.plugins, id);
      if (reason === undefined) return;
      if (!deps.keepsClosed) throw new Unconvertible(reason);
      reportClosed(attempt, [pathFromRoot(mount, path), reason]);
    },
    failureOf: (work) => attempt.failureOf(work),
    isClosed,
    async keepWith(path) {
      if (!(await isClosed(path))) return false;
      attempt.keptWith = pathFromRoot(mount, path);
      return true;
    },
    mount: mount.entry,
    tx,
    view: viewOf(tx, mountPrefix(mount.entry)),
    env: attempt.env,
    config: deps.config,
    links: viewOf(attempt.tx, LINKS),
    useFeature: (feature) => writer.useFeature(attempt.tx, feature),
    async write(path, body, offline) {
      const whole = path.startsWith('/') ? path.slice(1) : pathInNamespace(mount.entry) + path;
      const target = tables.mountOf(namespace, whole, inputs);
      if (target?.converter === undefined)
        throw new Unconvertible('it belongs to a mount that is not converted');
      const rest = whole.slice(pathInNamespace(target.entry).length);
      return writer.write(attempt, {
        mount: target.entry,
        path: rest,
        given: body,
        offline,
        note: (text) => note(path, text),
      });
    },
    takenAt() {
      inputs?.addUntracked();
      return takenAt;
    },
  };
}

/**
 * Makes a path relative to the root namespace. It is given relative to the mount, or with a leading slash to the mount's
 * namespace.
 */
export function pathFromRoot({ entry }: SourceMount, path: string): string {
  return path.startsWith('/')
    ? namespacePath(entry.namespace) + path.slice(1)
    : mountRequestPath(entry) + path;
}

/**
 * Returns the reporter for the item that converts the tables. Mounts never nest, so an earlier part above a path is its
 * namespace. `leftOut` gets the paths of the parts that are not converted.
 */
export function tablesReporter(attempt: Attempt, leftOut: Map<string, 'excluded' | 'failed'>): Reporter {
  const parts = new Set<string>();
  const namespaceOf = (path: string) =>
    foldersAbove(path.slice(0, -1)).findLast((above) => parts.has(above)) ?? '';
  return {
    isExcluded: (path) => attempt.isExcluded(path, namespaceOf(path)),
    async part(path, work) {
      parts.add(path);
      const isConverted = await attempt.part(path, namespaceOf(path), work);
      if (!isConverted)
        leftOut.set(path, attempt.findings.blockers.at(-1)?.[0] === path ? 'failed' : 'excluded');
      return isConverted;
    },
    note: (path, text) => void attempt.findings.notes.push([path, text]),
  };
}
