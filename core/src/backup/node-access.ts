/**
 * Checks that the nodes that may take over can read the backups. Each standby node and DR secondary probes the oldest and the
 * newest retained full backup, whose names the active node stores as `window.markers`, and reports the result in its heartbeat.
 * It reads only their first bytes, and writes nothing.
 */
import type { NodeAccess } from '@holdfast/api/backup';
import { toHex, utf8 } from '../base/bytes.ts';
import type { Env, Signal } from '../base/env.ts';
import { createScope, orAborted } from '../base/scope.ts';
import type { BackupAccess, Member } from '../model/ha/nodes.ts';
import { type BackupDeps, requireBackupIo } from './deps.ts';
import { readBackups, type StoredBackup } from './rows.ts';
import { type Settings, urlOf } from './settings.ts';

type Access = NodeAccess['access'];
type Probe = { readonly inputs: string; readonly access: Access; readonly endedMonotonic: number };

const READ_EVERY_MS = 1500;
/** The requests to a bucket are billed. */
const PROBE_EVERY_MS = { directory: 60_000, bucket: 300_000 };
const RETRY_MS = 5000;
const PROBE_MS_MAX = 10_000;
/** The report of a node without a heartbeat for longer than this is stale. */
const SILENT_MS_MAX = 15_000;

/**
 * Identifies a destination: settings that share their files have the same ID. It is a hash, because heartbeats may be stored
 * unencrypted.
 */
export function destinationId({ crypto }: Env, settings: Settings): string {
  const location = [urlOf(settings), settings.file_prefix, settings.aws_s3_endpoint];
  return toHex(crypto.sha256(utf8(JSON.stringify(location)))).slice(0, 16);
}

/** Returns what each other node of this cluster has last reported about its access to a destination. */
export function accessOfNodes(deps: BackupDeps, destination: string): readonly NodeAccess[] {
  return deps
    .otherNodes()
    .map((node) => ({
      node: node.apiAddress || node.hostname,
      access: reportOf(node)?.[destination] ?? 'unknown',
    }))
    .sort((a, b) => (a.node < b.node ? -1 : 1));
}

/** Whether a node that sends reports has none about this destination yet. */
export function awaitsReport(deps: BackupDeps, destination: string): boolean {
  return deps
    .otherNodes()
    .map(reportOf)
    .some((report) => report !== undefined && report[destination] === undefined);
}

/** The probes of this node, from one role change to the next. Heartbeats and readiness drive them, so they need no timer. */
export class AccessProbes {
  /** The stored backups, as of the last refresh. */
  backups: readonly StoredBackup[] = [];
  readonly #deps: BackupDeps;
  readonly #scope = createScope();
  #probes = new Map<string, Probe>();
  /** The destinations with a probe in flight. A hung network disk blocks a thread for each call, so each gets one probe at a time. */
  readonly #inFlight = new Set<string>();
  #readAtHash: string | undefined;
  #refreshing: Promise<void> | undefined;
  #refreshedMonotonic = Number.NEGATIVE_INFINITY;

  constructor(deps: BackupDeps) {
    this.#deps = deps;
  }

  /** Returns the latest results. It starts the probes that are due, and waits for none. */
  report(): BackupAccess {
    if (this.#deps.env.clock.monotonic() - this.#refreshedMonotonic >= READ_EVERY_MS)
      void this.#refresh(false);
    return Object.fromEntries([...this.#probes].map(([id, { access }]) => [id, access]));
  }

  async probeNow(): Promise<void> {
    await this.#refreshing;
    await this.#refresh(true);
  }

  stop(): void {
    void this.#scope.end();
  }

  #refresh(isForced: boolean): Promise<void> {
    this.#refreshing ??= this.#probeAll(isForced)
      // The settings cannot be read during a sync or after a seal. The access is unknown then.
      .catch(() => this.#probes.clear())
      .finally(() => {
        this.#refreshedMonotonic = this.#deps.env.clock.monotonic();
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }

  async #probeAll(isForced: boolean): Promise<void> {
    const { env, barrier } = this.#deps;
    const { hash } = barrier.ledger.head();
    if (hash !== this.#readAtHash) this.backups = await barrier.read(readBackups);
    this.#readAtHash = hash;
    const probes = new Map<string, Probe>();
    const probeOne = async ({ settings, window }: StoredBackup) => {
      const id = destinationId(env, settings);
      if (window?.destination !== id || window.markers.length === 0) return;
      const inputs = JSON.stringify([settings, window.markers]);
      const last = this.#probes.get(id);
      const everyMs = PROBE_EVERY_MS[settings.storage_type === 'local' ? 'directory' : 'bucket'];
      const pauseMs = last?.access === 'ok' ? everyMs : RETRY_MS;
      if (!isForced && last?.inputs === inputs && env.clock.monotonic() - last.endedMonotonic < pauseMs) {
        probes.set(id, last);
        return;
      }
      const access = await this.#probe(id, settings, window.markers);
      probes.set(id, { inputs, access, endedMonotonic: env.clock.monotonic() });
    };
    await Promise.all(this.backups.map(probeOne));
    this.#probes = probes;
  }

  async #probe(id: string, settings: Settings, names: readonly string[]): Promise<Access> {
    if (this.#inFlight.has(id)) return 'unreadable';
    const { timers, log } = this.#deps.env;
    const deadline = createScope(this.#scope.signal);
    timers.sleep(PROBE_MS_MAX, deadline.signal).then(
      () => deadline.end(),
      () => undefined,
    );
    this.#inFlight.add(id);
    const search = this.#find(settings, names, deadline.signal).finally(() => this.#inFlight.delete(id));
    // It may fail after the deadline, when it is no longer awaited.
    search.catch(() => undefined);
    try {
      return await orAborted(search, deadline.signal);
    } catch (error) {
      const reason = deadline.signal.aborted ? `no response within ${PROBE_MS_MAX / 1000} s` : String(error);
      if (this.#probes.get(id)?.access !== 'unreadable' && !this.#scope.signal.aborted)
        log.named('backup').write('warn', 'this node cannot read a backup', { url: urlOf(settings), reason });
      return 'unreadable';
    } finally {
      await deadline.end();
    }
  }

  async #find(settings: Settings, names: readonly string[], signal: Signal): Promise<Access> {
    const destination = await requireBackupIo(this.#deps).destination(settings, signal);
    for (const name of names) {
      if (!(await destination.list(name, '')).files.some((file) => file.name === name && file.bytes > 0))
        return 'missing';
      // A listing also succeeds for the files of another user, and without s3:GetObject.
      for await (const _ of destination.get({ name, bytes: 1 })) break;
    }
    return 'ok';
  }
}

function reportOf({ sealed, lastEchoAgoMs, backups }: Member): BackupAccess | undefined {
  return sealed || lastEchoAgoMs > SILENT_MS_MAX ? undefined : backups;
}
