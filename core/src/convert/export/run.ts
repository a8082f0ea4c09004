/**
 * Runs an export to Vault or OpenBao in one pass over this cluster's data: first the entries of each mount, then the mount tables
 * with the mounts that were exported. Each mount's exporter declares sections: groups of keys that one function exports. Each
 * entry is an item, whose writes and reports (effects) apply only if it succeeds. A section's `ifLeftOut` says what a failure
 * omits besides the item: nothing, the mount, or everything, which stops the export.
 */
import type { ExportReport } from '@holdfast/api/export-status';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { type Pace, paceOf } from '../../base/pace.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { SINGLETON_TYPES } from '../../model/mounts/catalog.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import { mountView } from '../../model/mounts/split-view.ts';
import type { Core } from '../../requests/kernel/core.ts';
import { keyTableOf } from '../../requests/system/storage-keys.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Store } from '../../storage/barrier/store.ts';
import { pathOfItem } from '../contract/converter.ts';
import type { ExportedMount, ExportItem, ExportSection } from '../contract/exporter.ts';
import { exporterOf } from '../converters/exporters.ts';
import {
  exportMountRow,
  exportTables,
  type PlannedMount,
  planTables,
} from '../converters/system/tables-export.ts';
import { Unconvertible } from '../source/storage.ts';
import { type Effect, type Entry, type ItemDeps, itemOf, type MountContext } from './item.ts';
import { MountIndex } from './mounts.ts';
import type { Output, TargetWrite } from './output.ts';
import { Report } from './report.ts';

export type RunInput = Pick<ExportItem, 'target' | 'isDryRun' | 'tokenTexts'> & {
  readonly core: Pick<Core, 'env' | 'config' | 'store' | 'backends'>;
  /**
   * Whether this is a quick dry run, which reads only the first QUICK_KEYS keys of a section whose items do not affect others
   * (`isIndependent`).
   */
  readonly isQuick: boolean;
  readonly output: Output;
  readonly signal: Signal;
  /** Called with the number of entries that were read. */
  readonly progress: (entries: number) => void;
};

type Exporting = Exclude<ExportSection, { readonly skipped: string }>;
type Step = Pick<Exporting, 'keys' | 'ifLeftOut'>;

/**
 * The built-in mounts, in the order of their export. They come after the secrets engines and auth methods, because their items
 * must know which of those are left out.
 */
const BUILT_IN_ORDER = ['system', 'identity', 'token', 'cubbyhole'];
const PAGE_KEYS = 250;
const QUICK_KEYS = 1000;

export async function runExport(input: RunInput): Promise<ExportReport> {
  const { core, target, signal } = input;
  const turn = paceOf(core.env);
  const pace = () => (signal.aborted ? Promise.reject(signal.reason) : turn());
  const tx = withShortReads(core.store);
  const namespaces = await planTables({ env: core.env, store: core.store, tx, pace, target, exporterOf });
  return new Run(input, tx, pace, new MountIndex(namespaces)).export();
}

class Run {
  readonly #input: RunInput;
  readonly #tx: ReadTx;
  readonly #pace: Pace;
  readonly #deps: ItemDeps;
  readonly #report = new Report();
  readonly #mountContexts = new Map<ExportedMount, MountContext>();
  #entries = 0;

  constructor(input: RunInput, tx: ReadTx, pace: Pace, mounts: MountIndex) {
    const { core, target, isDryRun, tokenTexts } = input;
    this.#input = input;
    this.#tx = tx;
    this.#pace = pace;
    this.#deps = {
      shared: { env: core.env, config: core.config, target, now: core.env.clock.now(), isDryRun, tokenTexts },
      mounts,
      leftOut: new Set(),
      contextOf: (mount) => this.#mountContextOf(mount),
    };
  }

  async export(): Promise<ExportReport> {
    const mounts = this.#deps.mounts.namespaces.flatMap((namespace) => namespace.mounts);
    const phaseOf = ({ entry }: ExportedMount) => BUILT_IN_ORDER.indexOf(entry.type);
    for (const mount of mounts.toSorted((a, b) => phaseOf(a) - phaseOf(b))) await this.#mount(mount);
    const system = this.#deps.mounts.mountOf(undefined, 'sys');
    if (system === undefined) throw new Fault('the cluster has no system mount');
    await this.#item(system, { keys: 'tables', ifLeftOut: 'everything' }, exportTables);
    return this.#report.finish(this.#input.target.product);
  }

  async #mount(mount: ExportedMount): Promise<void> {
    this.#report.count(mount, 0);
    await this.#item(mount, { keys: 'start', ifLeftOut: 'mount' }, async (item) => {
      await exportMountRow(item);
      await mount.exporter?.start?.(item);
    });
    const sections = mount.exporter?.sections(mount) ?? [];
    for (const section of sections) {
      if ('skipped' in section) continue;
      const work = (item: ExportItem) =>
        section.path ? item.part(item.path, section.export) : section.export(item);
      for await (const [key, value] of this.#entriesOf(mount, section, sections)) {
        if (mount.exporter === undefined) return;
        const name = key.slice(section.keys.length);
        const path = section.path ? pathOfItem(section.path, name) : '';
        await this.#item(mount, section, work, { name, path, value });
        this.#input.progress(++this.#entries);
      }
    }
  }

  async *#entriesOf(
    mount: ExportedMount,
    { keys, isIndependent }: Exporting,
    sections: readonly ExportSection[],
  ): AsyncGenerator<readonly [string, Bytes]> {
    const { view } = await this.#mountContextOf(mount);
    const inner = sections
      .map((other) => other.keys)
      .filter((other) => other !== keys && other.startsWith(keys));
    const isOwn = (key: string) =>
      !inner.some((other) => (other.endsWith('/') ? key.startsWith(other) : key === other));
    const isFolder = keys.endsWith('/');
    let left = isIndependent && this.#input.isQuick ? QUICK_KEYS : Number.POSITIVE_INFINITY;
    for (let page = isFolder ? await view.scan(keys, PAGE_KEYS) : [keys]; page.length > 0;) {
      for (const key of page.filter(isOwn)) {
        const value = await view.get(key);
        if (value !== undefined) yield [key, value];
      }
      await this.#pace();
      left -= page.length;
      page =
        isFolder && page.length === PAGE_KEYS && left > 0
          ? await view.scan(keys, PAGE_KEYS, page.at(-1))
          : [];
    }
  }

  async #item(
    mount: ExportedMount,
    step: Step,
    work: (item: ExportItem) => Promise<unknown>,
    entry: Entry = { name: '', path: '', value: EMPTY },
  ): Promise<void> {
    await this.#pace();
    const effects: Effect[] = [];
    try {
      await work(itemOf(this.#deps, await this.#mountContextOf(mount), entry, effects));
    } catch (error) {
      if (!(error instanceof Unconvertible)) throw this.#withoutValues(mount, step, error);
      effects.length = 0;
      effects.push({ kind: 'failed', mount, path: mountRequestPath(mount.entry), text: error.message });
    }
    const writes: TargetWrite[] = [];
    for (const effect of effects) {
      if (effect.kind === 'write') writes.push(effect);
      else if (effect.kind === 'exported') this.#report.count(effect.mount, 1);
      else if (effect.kind === 'check') this.#report.offer(effect.mount, step.keys, effect.check);
      else if (effect.kind === 'preparation') this.#report.prepare(effect.path, effect.body);
      else if (effect.kind === 'left-out-mount') this.#leaveOut(effect.mount, effect.text);
      else if (effect.kind === 'failed') this.#fail(effect.mount, step, effect.path, effect.text);
      else this.#report.add(effect.kind, effect.mount, effect.path, effect.text);
    }
    await this.#input.output.write(writes);
  }

  #fail(mount: ExportedMount, { ifLeftOut }: Step, path: string, reason: string): void {
    if (ifLeftOut === 'nothing') this.#report.add('loss', mount, path, `not exported: ${reason}`);
    else if (ifLeftOut === 'everything') this.#report.add('blocker', mount, path, reason);
    else
      this.#leaveOut(
        mount,
        path === mountRequestPath(mount.entry) ? reason : `it would grant more without ${path}: ${reason}`,
      );
  }

  /** Leaves a mount out of the export. A namespace needs its built-in mounts, so one of those blocks the export instead. */
  #leaveOut(mount: PlannedMount, reason: string): void {
    const path = mountRequestPath(mount.entry);
    if (SINGLETON_TYPES.has(mount.entry.type)) {
      this.#report.add('blocker', mount, path, reason);
      return;
    }
    mount.exporter = undefined;
    this.#input.output.drop(mount.prefix);
    this.#report.add('loss', mount, path, `the mount is not exported: ${reason}`);
  }

  /** Replaces an unexpected error, because a parser's message may quote a stored value. */
  #withoutValues({ entry }: ExportedMount, { keys }: Step, error: unknown): unknown {
    if (error instanceof Refusal || error instanceof Fault || this.#input.signal.aborted) return error;
    const location = `${mountRequestPath(entry)} (${keys})`;
    const frames =
      error instanceof Error ? error.stack?.split('\n').filter((line) => /^ {4}at /.test(line)) : undefined;
    this.#input.core.env.log
      .named('export')
      .write('error', 'failed to export an item', { place: location, stack: frames?.join('\n') ?? '' });
    return new Fault(`an internal error occurred at an item of ${location}; the server log has its place`);
  }

  async #mountContextOf(mount: ExportedMount): Promise<MountContext> {
    const known = this.#mountContexts.get(mount);
    if (known !== undefined) return known;
    const { entry } = mount;
    const tx = inNamespace(this.#tx, entry.namespace);
    const view = SINGLETON_TYPES.has(entry.type)
      ? tx
      : await mountView(tx, entry, keyTableOf(this.#input.core.backends, entry)?.localPaths);
    const location = { mount, tx, view, constants: new Map() };
    this.#mountContexts.set(mount, location);
    return location;
  }
}

/**
 * Returns a view in which each read is its own transaction. One for the whole export would remember every key, and a dry run
 * would never pass its validation.
 */
function withShortReads(store: Store): ReadTx {
  return {
    get: (...args) => store.read((tx) => tx.get(...args)),
    parsed: (...args) => store.read((tx) => tx.parsed(...args)),
    list: (...args) => store.read((tx) => tx.list(...args)),
    scan: (...args) => store.read((tx) => tx.scan(...args)),
  };
}
