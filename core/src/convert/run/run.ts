/**
 * One pass of a conversion over a Vault or OpenBao snapshot (the source): the defaults, the mount tables, the entries of each
 * mount, then what is kept closed (stored unconverted, granting nothing). A converter declares sections: groups of entries that
 * one function converts. An entry that no section claims is unknown data. A blocker is an entry that cannot be converted, and
 * stops the restore. For a warm standby, the journal records the inputs of each item, so that unchanged ones are skipped.
 *
 * Each step is an item, and items run in the order of their ranks. A rank is a sort key made of the source's own names, so it is
 * the same in every run, whatever is added or moved. An item depends only on lower ranks, so one pass brings all up to date.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { Bytes } from '../../base/bytes.ts';
import { namespacePath } from '../../base/namespace.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { SINGLETON_TYPES } from '../../model/mounts/catalog.ts';
import { mountRequestPath, publicType } from '../../model/mounts/mount.ts';
import { createDefaultPolicies } from '../../model/policy/policies.ts';
import { ensureTokenSalt } from '../../model/tokens/token-text.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { pathOfItem, type Section, type SourceMount } from '../contract/converter.ts';
import type { converterOf } from '../converters/converters.ts';
import { convertTables, type Tables } from '../converters/system/tables.ts';
import { Unreachable } from '../source/storage.ts';
import { Claims, type SourceEntry } from './claims.ts';
import { type Converting, closeBlocker, closeItem, closeMount, keepEntry, reportClosed } from './closing.ts';
import type { ConversionInput } from './conversion.ts';
import { aliasOf, Exclusions, rawPath } from './exclusions.ts';
import { Inputs } from './inputs.ts';
import { Attempt, type AttemptDeps } from './item/attempt.ts';
import { type ItemDeps, itemOf, pathFromRoot, tablesReporter } from './item/item.ts';
import { type JournalDeps, JournalWalk } from './journal.ts';
import { whyNotInstalled, whyNotRunnable } from './plugins.ts';
import { type Findings, noFindings, Report, type ReportedMount } from './report.ts';
import { TablesIndex } from './tables-index.ts';

export type RunDeps = JournalDeps &
  Pick<AttemptDeps, 'env' | 'log' | 'seed'> &
  Pick<ItemDeps, 'writer' | 'config'> & {
    readonly converterOf: typeof converterOf;
    readonly isIncremental: boolean;
  };

/** A closed item that no converter reads. Each of its `entries` is a key of the source, or a folder. */
type Remainder = {
  readonly path: string;
  readonly entries: readonly string[];
  /** Set for unknown data. The tables report the others. */
  readonly unknown?: { readonly mount: SourceMount; readonly reason: string };
};

const DEFAULTS_RANK = '0';
const TABLES_RANK = '1';
const MOUNTS_RANK = '2';
const REMAINDERS_RANK = '3';
const CLOSED_MOUNTS_RANK = '4';
/** The phases, by type of mount. Secrets engines and auth methods are in the second. */
const PHASES = ['system', 'others', 'identity', 'token', 'cubbyhole'];
const RANK_DIGITS = 4;

const SYSTEM: ReportedMount = { path: 'sys/', type: 'system' };
/** The folders of a namespace that have one subfolder for each mount or child namespace, named by its UUID. */
const OWNED_FOLDERS = ['logical/', 'auth/', 'namespaces/'];
/** Matches the names that a report may show. Other names may be hashes or IDs of credentials. */
const PLAIN_NAME = /^(?!.*[0-9A-Za-z]{24})(?!.*[0-9a-f]{12})[\w.-]{1,64}\/?$/;
/** The cache size for the few source entries that many items read, such as salts. */
const CACHED_ENTRIES_MAX = 256;
const CACHED_VALUE_BYTES_MAX = 64;

const ORPHANED = 'left out: this data belongs to a mount or namespace that no longer exists';

export class Run {
  readonly #deps: RunDeps & AttemptDeps;
  readonly #input: ConversionInput;
  readonly #report: Report;
  readonly #journal: JournalWalk | undefined;
  readonly #cached = new Map<string, Bytes>();
  readonly #remainders: Remainder[] = [];
  readonly #closes = new Map<string, string>();
  #hasClosed = false;
  #entriesDone = 0;

  constructor(deps: RunDeps, input: ConversionInput) {
    const turn = paceOf(deps.env);
    const pace = () => (input.signal.aborted ? Promise.reject(input.signal.reason) : turn());
    const source = {
      get: (key: string) => this.#get(key),
      list: (folder: string) => input.source.list(folder),
    };
    this.#deps = { ...deps, pace, source, exclusions: new Exclusions(input.exclude) };
    this.#input = input;
    this.#report = new Report(input.exclude);
    this.#journal = deps.isIncremental ? new JournalWalk(deps, pace) : undefined;
  }

  async convert(): Promise<ConversionReport> {
    const { changes, isIncremental } = this.#deps;
    await this.#item(DEFAULTS_RANK, SYSTEM, async ({ tx, env }) => {
      await createDefaultPolicies(tx);
      await ensureTokenSalt(tx, env.entropy);
    });
    const tables = await this.#tables();
    if (tables !== undefined) {
      await this.#mounts(tables);
      await this.#keepRemainders();
      if (this.#hasClosed) await this.#closeMounts();
      await this.#journal?.advance();
      if (isIncremental) changes.clear();
    }
    return this.#report.finish(this.#input.source.product);
  }

  async #tables(): Promise<Tables | undefined> {
    const { writer, converterOf } = this.#deps;
    const { keepsClosed = false, plugins } = this.#input;
    let tables: Tables | undefined;
    const leftOut = new Map<string, 'excluded' | 'failed'>();
    await this.#item(TABLES_RANK, SYSTEM, async (attempt) => {
      const { tx, env, inputs, findings } = attempt;
      inputs?.addUntracked();
      await writer.markData(tx);
      const failure = await attempt.failureOf(async () => {
        tables = await convertTables({
          ...tablesReporter(attempt, leftOut),
          source: attempt.sourceAt(''),
          tx,
          env,
          useFeature: (feature) => writer.useFeature(tx, feature),
          converterOf,
          keepsClosed,
          registered: plugins?.registered ?? [],
          whyNotInstalled: (entry) => whyNotInstalled(attempt, plugins, entry),
          whyNotRunnable: (id) => whyNotRunnable(attempt, plugins, id),
          reportClosed(path, reason) {
            leftOut.set(path, 'failed');
            reportClosed(attempt, [path, reason]);
          },
          keep: async (path, entries, isUnenforced = false) => {
            const blocker = findings.blockers.at(-1);
            if (!keepsClosed || blocker?.[0] !== path) return;
            await closeBlocker(attempt, blocker, isUnenforced);
            this.#remainders.push({ path, entries });
          },
        });
      });
      if (failure !== undefined)
        findings.blockers.push([
          'sys/mounts',
          `the mount tables cannot be read, and cannot be excluded: ${failure}`,
        ]);
    });
    this.#countByMount(tables, leftOut);
    return tables;
  }

  /** The tables are an item of `sys/`, but a mount that is left out has its own row in the report. */
  #countByMount(tables: Tables | undefined, leftOut: ReadonlyMap<string, 'excluded' | 'failed'>): void {
    for (const mount of tables?.namespaces.flatMap(({ mounts }) => mounts) ?? []) {
      const kind = leftOut.get(mountRequestPath(mount.entry));
      if (kind !== undefined && (mount.converter === undefined || mount.entry.closed || mount.entry.plugin))
        this.#report.move(kind, SYSTEM, reportedMount(mount));
    }
  }

  async #mounts({ namespaces, leftOut }: Tables): Promise<void> {
    const { env, config, writer, changes, pace, isIncremental } = this.#deps;
    const { source, takenAt, skipsDispensable, keepsClosed, plugins } = this.#input;
    const tables = new TablesIndex(namespaces);
    if (isIncremental) changes.setTables(await runPaced(tables.fingerprints(env.crypto), pace));
    const byPrefix = Map.groupBy(
      namespaces.flatMap(({ mounts }) => mounts),
      ({ prefix }) => prefix,
    );
    const borders = new Set([...byPrefix.keys(), ...leftOut]);
    const claimsOf = ({ prefix }: SourceMount) =>
      new Claims(source, prefix, (byPrefix.get(prefix) ?? []).flatMap(sectionsOf), borders);
    const deps = { source, config, takenAt, tables, writer, keepsClosed, plugins };
    const mounts = [...byPrefix.values()].flat().filter(({ converter }) => converter !== undefined);
    for (const { rank, mount, section } of inRankOrder(mounts)) {
      await pace();
      if ('skipped' in section) continue;
      const reported = reportedMount(mount);
      for (const entry of claimsOf(mount).entriesOf(section)) {
        const name = entry.key.slice(mount.prefix.length + section.entries.length);
        await this.#item(rank + name, reported, async (attempt) => {
          await convertEntry(deps, attempt, { mount, section, entry, name });
          if (skipsDispensable && section.isDispensable && attempt.findings.blockers.length > 0)
            attempt.findings.isSkipped = true;
          else if (keepsClosed)
            await closeItem(attempt, entry.key, section, (value) =>
              itemOf(deps, attempt, mount, name, value),
            );
        });
      }
    }
    for (const mount of mounts) {
      await pace();
      this.#report.add(reportedMount(mount), noFindings());
      // The token store has the prefix of the system mount.
      if (mount.entry.type !== 'token')
        await this.#reportUnclaimed(mount, reportedMount(mount), claimsOf(mount));
    }
  }

  /**
   * Stores the original entries of the closed items that no converter reads. Each entry is its own item, so that a large closed
   * namespace needs little memory.
   */
  async #keepRemainders(): Promise<void> {
    const ranked = this.#remainders.map((one) => ({
      ...one,
      rank: REMAINDERS_RANK + aliasOf(this.#deps.env.crypto, JSON.stringify([one.path, one.entries])),
    }));
    for (const { rank, path, entries, unknown } of ranked.sort((a, b) => compareKeys(a.rank, b.rank))) {
      if (unknown !== undefined) {
        this.#closes.set(unknown.mount.entry.accessor, path);
        await this.#item(rank, reportedMount(unknown.mount), (attempt) => {
          attempt.inputs?.addUntracked();
          return closeBlocker(attempt, [path, unknown.reason], SINGLETON_TYPES.has(unknown.mount.entry.type));
        });
      }
      for (const start of entries.toSorted(compareKeys)) {
        for (const { key } of this.#input.source.scan(start)) {
          if (key !== start && !start.endsWith('/')) break;
          await this.#item(rank + key, SYSTEM, (attempt) => keepEntry(attempt, path, key));
        }
      }
    }
  }

  /** Closes the mounts that closed items may have restricted. This runs last, so that no item depends on it. */
  #closeMounts(): Promise<void> {
    const { pace } = this.#deps;
    return this.#item(CLOSED_MOUNTS_RANK, SYSTEM, async (attempt) => {
      attempt.inputs?.addUntracked();
      for (const [accessor, path] of this.#closes) {
        await closeMount(attempt, accessor, path);
        await pace();
      }
    });
  }

  #add(mount: ReportedMount, findings: Findings): void {
    this.#report.add(mount, findings);
    if (findings.closed === undefined) return;
    this.#hasClosed = true;
    for (const [accessor, path] of Object.entries(findings.closes ?? {})) this.#closes.set(accessor, path);
  }

  /** Runs `work`, unless its recorded result still holds. */
  async #item(rank: string, mount: ReportedMount, work: (attempt: Attempt) => Promise<void>): Promise<void> {
    const { output, changes, pace } = this.#deps;
    const { takenAt, progress, source } = this.#input;
    await pace();
    progress?.(Math.min(++this.#entriesDone, source.entries));
    const journal = this.#journal;
    const before = journal && (await journal.advance(rank));
    if (before?.findings.blockers.length === 0 && !changes.affect(before.inputs, takenAt))
      return this.#add(mount, before.findings);
    const attempt = new Attempt(this.#deps, rank, journal && new Inputs());
    await work(attempt);
    const { inputs, findings, tx } = attempt;
    this.#add(mount, findings);
    if (journal === undefined || inputs === undefined) await output.overwrite(tx.writes);
    else
      await journal.replace(
        rank,
        before,
        { inputs: inputs.recorded(), written: [...tx.writes.keys()], findings },
        tx.writes,
      );
  }

  async #reportUnclaimed(source: SourceMount, mount: ReportedMount, claims: Claims): Promise<void> {
    const { env, exclusions, pace } = this.#deps;
    const { entry, prefix } = source;
    const reason = `Holdfast does not know this stored data of ${mount.path}, which could be a restriction`;
    const owned = entry.type === 'system' ? OWNED_FOLDERS.map((folder) => prefix + folder) : [];
    for (const [folder, name] of claims.unclaimed(owned)) {
      const findings = noFindings();
      const path = rawPath(folder + (PLAIN_NAME.test(name) ? name : aliasOf(env.crypto, name)));
      const exclusion = exclusions.find(path) ?? exclusions.find(mount.path, namespacePath(entry.namespace));
      if (owned.includes(folder) && name.endsWith('/'))
        findings.notes.push([rawPath(folder + name), ORPHANED]);
      else if (exclusion !== undefined) findings.excluded.push(exclusion);
      else if (this.#input.keepsClosed)
        this.#remainders.push({ path, entries: [folder + name], unknown: { mount: source, reason } });
      else findings.blockers.push([path, reason]);
      this.#report.add(mount, findings);
      await pace();
    }
  }

  async #get(key: string): Promise<Bytes | undefined> {
    const cached = this.#cached.get(key);
    if (cached !== undefined) return cached;
    const value = await this.#input.source.get(key);
    if (value === undefined) return undefined;
    this.#entriesDone += 1;
    if (this.#cached.size === CACHED_ENTRIES_MAX) this.#cached.clear();
    if (value.length <= CACHED_VALUE_BYTES_MAX) this.#cached.set(key, value);
    return value;
  }
}

async function convertEntry(
  deps: ItemDeps,
  attempt: Attempt,
  {
    mount,
    section,
    entry,
    name,
  }: { mount: SourceMount; section: Converting; entry: SourceEntry; name: string },
): Promise<void> {
  const namespace = namespacePath(mount.entry.namespace);
  attempt.inputs?.add('source', entry.key);
  deps.tables.enter(mount, attempt.inputs);
  const { findings } = attempt;
  const entryPath = () =>
    rawPath(mount.prefix + section.entries + (name && aliasOf(attempt.env.crypto, entry.key)));
  const convert = async (path?: string) => {
    try {
      await section.convert(itemOf(deps, attempt, mount, name, attempt.read(entry)));
    } catch (error) {
      if (!(error instanceof Unreachable)) throw error;
      findings.notes.push([path ?? entryPath(), `left out: ${error.message}`]);
    }
  };
  const failure = await attempt.failureOf(async () => {
    if (section.path === undefined) return convert();
    const path = pathFromRoot(mount, pathOfItem(section.path, name));
    const isConverted = await attempt.part(path, namespace, () => convert(path));
    if (section.ifExcluded && !isConverted && findings.blockers.length === 0)
      findings.notes.push([path, section.ifExcluded]);
  });
  if (failure === undefined) return;
  const path = entryPath();
  const mountPath = mountRequestPath(mount.entry);
  if (!attempt.isExcluded(path, '') && !attempt.isExcluded(mountPath, namespace))
    findings.blockers.push([path, `an item of ${mountPath} cannot be converted: ${failure}`]);
}

/**
 * Yields the sections by phase, then by section, with parent namespaces first. `rank` is the prefix of the ranks of the section's
 * items.
 */
function* inRankOrder(
  mounts: readonly SourceMount[],
): Generator<{ rank: string; mount: SourceMount; section: Section }> {
  const placed = mounts
    .map((mount) => {
      const depth = namespacePath(mount.entry.namespace).split('/').length;
      return { mount, place: `${digits(depth)}${mount.prefix}\n` };
    })
    .sort((a, b) => compareKeys(a.place, b.place));
  const byPhase = Map.groupBy(placed, ({ mount: { entry } }) =>
    PHASES.includes(entry.type) ? entry.type : 'others',
  );
  for (const [phase, type] of PHASES.entries()) {
    const left = new Set(byPhase.get(type));
    for (let number = 0; left.size > 0; number++) {
      for (const one of left) {
        const section = sectionsOf(one.mount)[number];
        if (section === undefined) left.delete(one);
        else yield { rank: MOUNTS_RANK + phase + digits(number) + one.place, mount: one.mount, section };
      }
    }
  }
}

function reportedMount({ entry }: SourceMount): ReportedMount {
  return { path: mountRequestPath(entry), type: publicType(entry) };
}

function sectionsOf(mount: SourceMount): readonly Section[] {
  return mount.converter?.sections(mount) ?? [];
}

function digits(number: number): string {
  return String(number).padStart(RANK_DIGITS, '0');
}
