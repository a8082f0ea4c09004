/**
 * Whether every node that may take over has the binaries of the plugin catalog. Each node checks its own files, test-starts them,
 * and reports in its heartbeat. A DR secondary passes the results on in its pings. A report counts only for the catalog that it
 * was made for.
 *
 * The check only warns, so it never blocks a promotion. Readiness needs no token, so it names plugins and never files.
 */

import { PLUGINS } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import type { Check } from '@holdfast/api/failover';
import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Plugins } from '../../../base/plugins.ts';
import { withDeadline } from '../../../base/scope.ts';
import type { BinaryReport, BinaryState } from '../../../model/ha/nodes.ts';
import type { RaftCluster } from '../../../model/ha/raft.ts';
import {
  type CatalogEntry,
  catalogEntries,
  type PluginId,
  resolvePlugin,
} from '../../../model/mounts/external-plugins.ts';
import type { StartChecks, StartProblem } from '../../../model/mounts/start-checks.ts';
import type { ReplicationDeps } from '../../dr/deps.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import { PLUGIN_NODES_MAX, type SiteBinaries } from '../../dr/protocol/heartbeat.ts';
import { finding } from '../findings/table.ts';

type Deps = Pick<ReplicationDeps, 'env' | 'barrier' | 'config' | 'otherNodes'> & {
  readonly plugins: Plugins | undefined;
  readonly startChecks: StartChecks | undefined;
  readonly pluginsInUse: () => Promise<readonly PluginId[]>;
  readonly raft: Pick<RaftCluster, 'nodeId' | 'nodeIds'> | undefined;
};

type Catalog = { readonly entries: readonly CatalogEntry[]; readonly id: string; readonly readAt: string };
type Finding = SiteBinaries['findings'][number];
type State = BinaryState | 'no-start';
type PluginCheck = Check<'plugins'>;

/** A report older than this is ignored. */
const REPORT_MS_MAX = 15_000;
/** How long an operator's request waits for the check of this node's files. */
const WAIT_MS_MAX = 3000;
/** The interval between searches for the plugins in use. They run only while a binary is unusable. */
const USAGE_MS = 10_000;
const NAMED_MAX = 4;

const PROBLEMS: Readonly<Record<Exclude<State, 'ok'>, string>> = {
  unconfigured: 'needs plugin_directory',
  missing: 'is missing',
  checksum: 'has a checksum mismatch',
  'not-executable': 'is not executable',
  refused: 'has a wrong owner, mode or location',
  'no-start': 'does not start (the log of that node has the reason)',
};

const IN_USE = 'Plugins in use cannot run on this node';
const UNUSED = 'Unused plugins cannot run on this node';

export class PluginBinaries {
  readonly #deps: Deps;
  /** Undefined until plugins are in use. */
  #catalog: Catalog | undefined;
  #last: { readonly report: BinaryReport; readonly endedMonotonic: number } | undefined;
  #probing: Promise<void> | undefined;
  /** The labels of the catalog entries that were unused at the last search. All other entries count as used. */
  #unused: ReadonlySet<string> = new Set();
  #searchDueMonotonic = 0;
  #searching: Promise<void> | undefined;
  /** By label, so that each problem is logged once. */
  #logged: ReadonlyMap<string, State> = new Map();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Checks the files of this node, unless that is under way. Never rejects. */
  probe(): Promise<void> | undefined {
    if (!this.#isNeeded()) return undefined;
    this.#probing ??= this.#probeAll()
      // The catalog cannot be read during a sync or after a seal.
      .catch(() => {
        this.#last = undefined;
      })
      .finally(() => {
        this.#probing = undefined;
      });
    return this.#probing;
  }

  /** Runs a new `probe` for an operator's request, and waits only a bounded time for it. */
  async refresh(): Promise<void> {
    if (!this.#isNeeded()) return;
    await withDeadline(this.#deps.env.timers, WAIT_MS_MAX, 'timed out', async () => {
      await this.#probing;
      await this.probe();
    }).catch(() => {
      this.#last = undefined;
    });
    const searching = this.#searching;
    if (searching)
      await withDeadline(this.#deps.env.timers, WAIT_MS_MAX, 'timed out', () => searching).catch(
        () => undefined,
      );
  }

  /** Returns the report for this node's heartbeat. */
  report(): BinaryReport | undefined {
    const last = this.#last;
    return last && this.#isRecent(last.endedMonotonic) ? last.report : undefined;
  }

  /** The nodes of this cluster that are not known to have every binary. Undefined with an empty catalog. */
  siteBinaries(): SiteBinaries | undefined {
    const catalog = this.#catalog;
    if (!catalog?.entries.length) return undefined;
    const { config, otherNodes, raft } = this.#deps;
    const reportingNodes = (otherNodes?.() ?? []).filter(({ id }) => raft?.nodeIds().includes(id) ?? true);
    const silentNodeIds = raft
      ?.nodeIds()
      .filter((id) => id !== raft.nodeId && !reportingNodes.some((one) => one.id === id));
    const findings = [
      ...findingOf(catalog, this.#unused, config.apiAddress || 'the active node', this.report()),
      ...reportingNodes.flatMap(({ apiAddress, hostname, lastEchoAgoMs, plugins }) =>
        findingOf(
          catalog,
          this.#unused,
          apiAddress || hostname,
          lastEchoAgoMs > REPORT_MS_MAX ? undefined : plugins,
        ),
      ),
      ...(silentNodeIds ?? []).flatMap((id) => findingOf(catalog, this.#unused, id, undefined)),
    ];
    return { catalog: catalog.id, findings: findings.slice(0, PLUGIN_NODES_MAX) };
  }

  /** The checks of this cluster and, on a primary, of the DR secondaries in `sessions`. */
  checks(sessions: readonly SessionView[] = []): readonly PluginCheck[] {
    const own = this.siteBinaries();
    if (own === undefined) return [];
    const ofSecondaries = sessions.flatMap(({ id, connected, lastHeardMonotonic, plugins }) =>
      connected && this.#isRecent(lastHeardMonotonic) && plugins?.catalog === own.catalog
        ? plugins.findings.map((one) => ({ ...one, node: `${one.node} of DR secondary ${id}` }))
        : [{ node: `DR secondary ${id}`, problems: '' }],
    );
    const where = sessions.length === 0 ? 'this cluster' : 'this cluster and its connected DR secondaries';
    const findings = [...own.findings, ...ofSecondaries];
    return findings.length === 0
      ? [PLUGINS.go(`Every node of ${where} has the registered plugin binaries.`)]
      : findings.map(checkOf);
  }

  /** The next steps for the report of a promotion. */
  nextSteps(): readonly string[] {
    return (this.siteBinaries()?.findings ?? [])
      .filter(({ problems }) => problems.startsWith(IN_USE))
      .map(
        ({ node, problems }) => `Install the registered binaries in plugin_directory on ${node}. ${problems}`,
      );
  }

  /** The checks for the doctor, which visits every node. */
  async examine(): Promise<readonly NodeCheck[]> {
    const { env, startChecks } = this.#deps;
    const repeating = startChecks?.repeat(this.#catalog?.entries ?? []);
    // If the test start is slow, the last result is used.
    if (repeating)
      await Promise.allSettled([withDeadline(env.timers, WAIT_MS_MAX, 'timed out', () => repeating)]);
    await this.refresh();
    if (!this.#catalog?.entries.length) return [];
    const [found] = findingOf(this.#catalog, this.#unused, '', this.report());
    const binaries: NodeCheck = found
      ? { ...checkOf(found), state: found.problems === '' ? 'unknown' : 'warn' }
      : PLUGINS.go('This node has the registered plugin binaries, and each starts.');
    return [binaries, ...this.#proxyChecks(this.#catalog)];
  }

  #proxyChecks({ entries }: Catalog): readonly NodeCheck[] {
    const names = new Set(entries.flatMap((entry) => this.#deps.plugins?.withheldProxies(entry) ?? []));
    return names.size === 0 ? [] : [finding('proxy-withheld', { names: [...names] })];
  }

  #isNeeded(): boolean {
    return this.#catalog !== undefined || this.#deps.barrier.ledger.features().includes('plugins');
  }

  #isRecent(monotonic: number): boolean {
    return this.#deps.env.clock.monotonic() - monotonic <= REPORT_MS_MAX;
  }

  async #probeAll(): Promise<void> {
    const { env, barrier, startChecks } = this.#deps;
    const readAt = barrier.ledger.head().sharedRoot;
    if (this.#catalog?.readAt !== readAt) {
      const entries = await barrier.read((tx) => catalogEntries(tx));
      const binaries = utf8(JSON.stringify(entries.map(({ command, sha256 }) => [command, sha256])));
      this.#catalog = { entries, id: toHex(env.crypto.sha256(binaries)).slice(0, 16), readAt };
    }
    const { entries, id } = this.#catalog;
    const problems: (StartProblem | undefined)[] = [];
    for (const entry of entries) problems.push(await startChecks?.known(entry));
    const states = problems.map((problem): State => (startChecks ? (problem?.kind ?? 'ok') : 'unconfigured'));
    const unstarted = states.flatMap((state, at) => (state === 'no-start' ? [at] : []));
    const report = {
      catalog: id,
      states: states.map((state) => (state === 'no-start' ? 'not-executable' : state)),
      ...(unstarted.length > 0 && { unstarted }),
    };
    this.#last = { report, endedMonotonic: env.clock.monotonic() };
    env.metrics.gauge('vault.plugin.unusable_binaries', states.filter((state) => state !== 'ok').length);
    this.#log(entries, states, problems);
    if (!this.siteBinaries()?.findings.some(({ problems }) => problems !== '')) {
      this.#unused = new Set();
      this.#searchDueMonotonic = 0;
    } else if (env.clock.monotonic() >= this.#searchDueMonotonic)
      // Many mounts must not delay the next report.
      this.#searching ??= this.#unusedOf(entries)
        .catch(() => new Set<string>())
        .then((unused) => {
          this.#unused = unused;
          this.#searchDueMonotonic = env.clock.monotonic() + USAGE_MS;
          this.#searching = undefined;
        });
  }

  async #unusedOf(entries: readonly CatalogEntry[]): Promise<ReadonlySet<string>> {
    const unused = new Set(entries.map(labelOf));
    for (const id of await this.#deps.pluginsInUse()) {
      const entry = await this.#deps.barrier.read((tx) => resolvePlugin(tx, id));
      if (entry) unused.delete(labelOf(entry));
    }
    return unused;
  }

  #log(
    entries: readonly CatalogEntry[],
    states: readonly State[],
    problems: readonly (StartProblem | undefined)[],
  ): void {
    const log = this.#deps.env.log.named('plugins');
    const logged = new Map<string, State>();
    for (const [at, entry] of entries.entries()) {
      const [label, state = 'missing'] = [labelOf(entry), states[at]];
      logged.set(label, state);
      if (state === (this.#logged.get(label) ?? 'ok')) continue;
      const { command } = entry;
      if (state === 'ok') log.write('info', 'plugin binary is now usable', { command });
      else
        log.write('warn', 'plugin binary cannot run on this node', {
          command,
          reason: state === 'no-start' ? (problems[at]?.message ?? '') : `${label} ${PROBLEMS[state]}`,
        });
    }
    this.#logged = logged;
  }
}

function labelOf({ kind, name, version }: PluginId): string {
  return `the ${kind} plugin ${name}${version && ` ${version}`}`;
}

/**
 * Returns a node's problems with its plugin binaries, if it has any. An empty `problems` means that its state is unknown. Unused
 * plugins are named only when all the used ones can run.
 */
function findingOf(
  { id, entries }: Catalog,
  unused: ReadonlySet<string>,
  node: string,
  report: BinaryReport | undefined,
): Finding[] {
  if (report?.catalog !== id) return [{ node, problems: '' }];
  const all = entries.map(labelOf).flatMap((label, at) => {
    const state = report.unstarted?.includes(at) ? 'no-start' : (report.states[at] ?? 'missing');
    return state === 'ok' ? [] : [{ label, text: `${label} ${PROBLEMS[state]}` }];
  });
  if (all.length === 0) return [];
  const used = all.filter(({ label }) => !unused.has(label));
  const [title, shown] = used.length > 0 ? [IN_USE, used] : [UNUSED, all];
  const texts = shown.slice(0, NAMED_MAX).map(({ text }) => text);
  if (shown.length > NAMED_MAX) texts.push(`${shown.length - NAMED_MAX} more cannot run`);
  const rest =
    all.length > shown.length ? ` Unused plugins that cannot run: ${all.length - shown.length}.` : '';
  return [{ node, problems: `${title}: ${texts.join('; ')}.${rest}` }];
}

function checkOf({ node, problems }: Finding): PluginCheck {
  return problems === ''
    ? finding('binaries-unknown', { node })
    : finding('binaries-unusable', { node, problems });
}
