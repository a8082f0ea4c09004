/**
 * The backups of this cluster: their settings, a schedule for each while it is active, and restores from them. A backup is a
 * named configuration with a destination (a directory or bucket), and its archiver writes the files. A lineage is all clusters
 * that descend from one initialization. To load is to open a point in time read-only, beside the live data. `edge` is the
 * server's I/O for backups, which the isolated copy of a drill or restore test lacks.
 */

import type {
  BackupFiles,
  BackupRestored,
  BackupRow,
  BackupStatus,
  RecoveryWindow,
} from '@holdfast/api/backup';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import type { Check } from '@holdfast/api/failover';
import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { messageOf } from '@holdfast/api/values';
import { utf8 } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { uuid } from '../base/ids.ts';
import { Mutex } from '../base/mutex.ts';
import { statusForFailedCheck } from '../base/outage.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { createScope } from '../base/scope.ts';
import { rfc3339 } from '../base/time.ts';
import type { BackupAccess } from '../model/ha/nodes.ts';
import type { Caller } from '../model/logical/context.ts';
import { tryAddress } from '../model/logical/new-address.ts';
import { type DeletedItem, existedAt } from '../model/mounts/recently-deleted.ts';
import { mustChooseKeys, type RestoreOptions } from '../replication/dr/commands/restore.ts';
import { COPY_TEXT, copyRefusal } from '../replication/dr/copy-state.ts';
import { lastRestoreTime } from '../replication/dr/restores.ts';
import { incompleteText } from '../replication/skeleton/stranded/set.ts';
import type { WalFollower } from '../replication/sync/retention.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx } from '../storage/barrier/store.ts';
import { isAwaitingData } from '../storage/seal/awaiting-data.ts';
import { type Archiver, deleteDeniedText } from './archiver.ts';
import { rankBackups, withAnyBackup, withCause } from './choice.ts';
import { type BackupDeps, DeleteDenied, type Destination, requireBackupIo } from './deps.ts';
import { accessCheck, NO_BACKUP, scheduleCheck } from './doctor-checks.ts';
import { type BackupFile, indexOf, lineageOf } from './file-name.ts';
import type { ReadListener } from './fill.ts';
import { givenKeysOf } from './given-keys.ts';
import { listAll } from './listing.ts';
import { type LoadPlan, NOT_BACKED_UP, planBefore, requestedDeletions } from './loaded/before-deletion.ts';
import { LoadedSnapshots } from './loaded/snapshots.ts';
import { backupSource, OF_OTHER_CLUSTER } from './loaded/sources.ts';
import { parseMoment } from './moment.ts';
import { AccessProbes, accessOfNodes, destinationId } from './node-access.ts';
import { TOKEN_REPLACED, tokenForecast, tokenOutcome } from './own-token.ts';
import { planFiles } from './plan-files.ts';
import { repairFromBackup } from './repair.ts';
import {
  FULL_REQUESTED_PREFIX,
  RESTORE_TESTS_PREFIX,
  readBackups,
  SETTINGS_PREFIX,
  type StoredBackup,
  WINDOWS_PREFIX,
} from './rows.ts';
import { Schedule } from './schedule.ts';
import {
  DEFAULTS,
  endpointWarnings,
  type GivenSettings,
  PLAIN_NAME,
  type Settings,
  settingsToStore,
  shareFiles,
  urlOf,
  warningsOf,
} from './settings.ts';
import {
  atDestination,
  describeFiles,
  type LoadRequest,
  openSource,
  planRestore,
  type RestoreRequest,
  type Source,
  type SourceRequest,
  versionWarnings,
  withVersionsHint,
} from './source.ts';
import { sourceSettings } from './source-settings.ts';
import { type RestoreHost, restoreFiles } from './unlock.ts';
import { readWalSince, type WalReader } from './wal-since.ts';
import { windowCheck, windowGauges, windowReport } from './window-report.ts';

const BACKUPS_MAX = 32;
const CORRUPT_FILES_MAX = 100;
/**
 * A DR secondary retains the WAL for one incremental interval plus this margin, in which its primary may still have been storing
 * that backup.
 */
const SECONDARY_MARGIN_MS = 60_000;
const WINDOW_GAUGES = /^holdfast\.backup\.window_/;

const FILES_UNCHECKED = 'A dry run reads no files, so it has not checked them for damage.';
const KEYS_FORCED =
  'With force, the key shares of the restore point become valid again if a rekey has replaced them since, and the current shares stop working.';
const KEYS_UNCHECKED =
  'It has not checked the unseal keys of that point in time either: if there was a rekey since, the restore is refused without force or keep_keys.';
const NEEDS_FORCE =
  'The backup has different unseal keys than this server: the restore is refused without force.';

const WRITES_TO_ORIGINAL = "use the original's backups";

const BEFORE_RESTORE_MS_MAX = 5000;

export class Backups {
  readonly loaded: LoadedSnapshots;
  readonly #deps: BackupDeps;
  readonly #schedules = new Map<string, Schedule>();
  /** The names of the backups that do not run, because this cluster is a copy. */
  readonly #ofOriginal = new Set<string>();
  readonly #changing = new Mutex();
  #isActive = false;
  /** The probes of the destinations. Present only on a node that takes no backups itself. */
  #probes: AccessProbes | undefined;
  #stopping: Promise<unknown> = Promise.resolve();
  /** The names of files that failed their checks, and that no schedule keeps track of. */
  #corrupt: readonly string[] = [];
  #restoring: BackupStatus['restoring'] = null;
  /** Earlier WAL heads of a DR secondary, oldest first. */
  #heads: readonly { readonly index: number; readonly time: number }[] = [];

  constructor(deps: BackupDeps) {
    this.#deps = deps;
    this.loaded = new LoadedSnapshots(deps, () => this.#isActive);
  }

  /**
   * Starts the schedules. A damaged row of a backup must not keep the cluster from serving, so it is only logged; the status
   * fails with the same reason.
   */
  async start(): Promise<void> {
    this.#isActive = true;
    this.#stopProbes();
    try {
      for (const backup of await this.#stored()) this.#begin(backup);
    } catch (error) {
      this.#deps.env.log
        .named('backup')
        .write('error', 'could not read the backup configuration; no backups will run', {
          reason: String(error),
        });
    }
  }

  /** Stops the schedules and returns immediately: a role change waits for no destination. */
  stop(): void {
    this.#isActive = false;
    this.#stopProbes();
    this.#heads = [];
    this.#ofOriginal.clear();
    const unloading = this.loaded.unloadAll();
    this.#stopping = this.#stopping.then(() => unloading);
    for (const name of this.#schedules.keys()) this.#end(name);
  }

  /** The IDs of the destinations that `tx` has configured. */
  async destinations(tx: ReadTx): Promise<readonly string[]> {
    return (await readBackups(tx)).map(({ settings }) => destinationId(this.#deps.env, settings));
  }

  async stopped(): Promise<void> {
    await this.#stopping;
  }

  /** Returns the schedule of the backup `name`. Throws Refusal 404 if none runs here. */
  schedule(name: string): Schedule {
    const schedule = this.#schedules.get(name);
    if (schedule !== undefined) return schedule;
    // In an isolated copy this throws the refusal that says it runs no backups.
    if (this.#deps.config.isIsolatedCopy) requireBackupIo(this.#deps);
    if (this.#ofOriginal.has(name)) throw copyRefusal(WRITES_TO_ORIGINAL);
    const names = [...this.#schedules.keys()].join(', ') || 'none';
    throw new Refusal(404, `no backup has this name; this cluster has: ${names}`);
  }

  /**
   * Creates or updates a backup, and returns warnings. Throws Refusal 400 for invalid settings, and for a destination that
   * rejects a test file.
   */
  configure(name: string, given: GivenSettings, defaults: Settings): Promise<readonly string[]> {
    return this.#changing.run(async () => {
      if (!PLAIN_NAME.test(name))
        throw badRequest('the name can have up to 100 letters, digits, "_", "." and "-"');
      const stored = await this.#stored();
      const before = stored.find((backup) => backup.name === name);
      if (!before && stored.length >= BACKUPS_MAX)
        throw badRequest(`a cluster has at most ${BACKUPS_MAX} backups`);
      const settings = settingsToStore(before?.settings ?? defaults, given);
      if (this.#isOfOriginal(settings)) throw copyRefusal(WRITES_TO_ORIGINAL);
      const conflicting = stored.find((other) => other !== before && shareFiles(other.settings, settings));
      if (conflicting !== undefined) {
        throw badRequest(
          `the backup "${conflicting.name}" uses these files: choose another path_prefix or file_prefix`,
        );
      }
      const probe = `${settings.file_prefix}.probe-${uuid(this.#deps.env.entropy)}`;
      const ofEndpoint = endpointWarnings(before?.settings ?? defaults, given, settings);
      const warnings = await tryAddress(
        this.#deps.env,
        `sys/replication/dr/backup/config/${name}`,
        ofEndpoint,
        () =>
          atDestination(
            this.#deps,
            settings,
            (destination) => testDestination(destination, probe),
            statusForFailedCheck,
          ),
      );
      const restoreTests =
        before !== undefined && shareFiles(before.settings, settings) ? before.restoreTests : {};
      const restoredAt = await this.#deps.barrier.transact(async (tx) => {
        putJson(tx, SETTINGS_PREFIX + name, settings);
        putJson(tx, RESTORE_TESTS_PREFIX + name, restoreTests);
        // Releases before 0.4.0 leave this row behind when they delete a backup.
        if (before === undefined) tx.delete(WINDOWS_PREFIX + name);
        return lastRestoreTime(tx);
      });
      const isFullRequested = before?.isFullRequested === true;
      this.#begin({
        name,
        settings,
        restoreTests,
        isFullRequested,
        window: before?.window,
        restoredAt,
      });
      return [...warningsOf(settings), ...ofEndpoint, ...warnings];
    });
  }

  /** Reloads the stored settings of one backup, after a put-back has changed them. */
  reload(name: string): Promise<void> {
    return this.#changing.run(async () => {
      const backup = (await this.#stored()).find((one) => one.name === name);
      if (backup === undefined) this.#end(name);
      else this.#begin(backup);
    });
  }

  remove(name: string): Promise<void> {
    return this.#changing.run(async () => {
      await this.#deps.barrier.transact(async (tx) => {
        tx.delete(SETTINGS_PREFIX + name);
        tx.delete(RESTORE_TESTS_PREFIX + name);
        tx.delete(WINDOWS_PREFIX + name);
        tx.delete(FULL_REQUESTED_PREFIX + name);
      });
      this.#end(name);
    });
  }

  async status(): Promise<BackupStatus> {
    await Promise.all(
      [...this.#schedules.values()].map((schedule) => schedule.refresh(this.#restoring !== null)),
    );
    for (const { window } of this.#schedules.values()) await window.firstReports();
    await this.#probing()?.probeNow();
    const backups = (await this.#stored()).map((backup): BackupRow => {
      const running = this.#schedules.get(backup.name);
      if (running !== undefined) return running.row();
      const { recovery_window: _, ...row } = new Schedule(this.#deps, backup).row();
      return this.#isOfOriginal(backup.settings)
        ? { ...row, of_original: true }
        : { ...row, recovery_window: this.#windowOfSecondary(backup) };
    });
    return {
      last_backup: newestOf(backups.map((row) => row.last_backup)),
      last_verified: newestOf(backups.map((row) => row.last_verified)),
      restoring: this.#restoring,
      backups,
      suggested_directory: this.#deps.edge?.suggestedDirectory ?? '',
    };
  }

  /** The readiness checks of the backups, from the last listing of each destination. */
  checks(): readonly Check[] {
    if (this.#isActive)
      return [...this.#schedules].map(([name, one]) => windowCheck(name, one.window.report(), one.problem()));
    const { env } = this.#deps;
    const own = this.access() ?? {};
    const probed = this.#probes?.backups.filter(({ settings }) => destinationId(env, settings) in own) ?? [];
    // No schedule runs on a DR secondary, so its readiness check updates the gauges.
    env.metrics.withdraw(WINDOW_GAUGES);
    return probed.map((backup) => {
      const window = this.#windowOfSecondary(backup);
      for (const [gauge, value] of Object.entries(windowGauges(window, env.clock.now())))
        env.metrics.gauge(gauge, value, { name: backup.name });
      return windowCheck(backup.name, window, '');
    });
  }

  /** The doctor's checks. It lists each destination now. */
  async doctorChecks(): Promise<readonly NodeCheck[]> {
    const { backups } = await this.status();
    if (backups.length === 0) return [NO_BACKUP];
    return backups.map((row) => {
      const schedule = this.#schedules.get(row.name);
      return schedule ? scheduleCheck(row, schedule, this.#deps.env.clock.now()) : accessCheck(row);
    });
  }

  /** This node's access to each destination, for its heartbeat. */
  access(): BackupAccess | undefined {
    return this.#deps.edge && (this.#probing()?.report() ?? {});
  }

  /** Backs up a rekey or a root key rotation, and returns the names of the backups that are not known to have it. */
  async lackingNewKeys(isRekey: boolean): Promise<readonly string[]> {
    const lacking = [...this.#schedules].map(async ([name, schedule]) =>
      (await schedule.storeNewKeys(isRekey).catch(() => false)) ? [] : [name],
    );
    return (await Promise.all(lacking)).flat();
  }

  /** Repairs damaged entries from the configured backups. Returns how many. */
  async repair(signal: Signal): Promise<number> {
    const deps = this.#deps;
    let repaired = 0;
    for (const { name, settings } of await this.#stored()) {
      repaired += await repairFromBackup(deps, settings, signal).catch((error: unknown) => {
        deps.env.log
          .named('backup')
          .write('warn', 'could not read a backup for a repair', { name, reason: String(error) });
        return 0;
      });
    }
    return repaired;
  }

  /**
   * Passes the WAL entries after the position of `reader` to it, from incremental backups and then from this cluster's WAL.
   * Returns whether they were complete.
   */
  async walSince(reader: WalReader): Promise<boolean> {
    const incremental = (await this.#stored()).filter(({ settings }) => settings.increment_interval > 0);
    return readWalSince(
      this.#deps,
      incremental.map(
        ({ settings }) =>
          () =>
            this.#open(settings),
      ),
      reader,
    );
  }

  /** Lists the files at the destination that `request` names, with the periods that they can restore. */
  async files(request: SourceRequest, caller: Caller | undefined): Promise<BackupFiles> {
    return describeFiles(this.#deps, await this.#open(this.#settingsOf(request, caller)), request);
  }

  /** Replaces the cluster's data with a point in time from a backup. A dry run only plans that. */
  async restore(
    request: RestoreRequest,
    caller: Caller | undefined,
    { order, ...host }: RestoreHost & Pick<RestoreOptions, 'order'>,
  ): Promise<BackupRestored> {
    const { force, dry_run, keep_keys: keepsKeys, revive_credentials: revivesCredentials } = request;
    mustChooseKeys(force, keepsKeys);
    const deps = this.#deps;
    const givenKeys = givenKeysOf(deps, request);
    const settings = this.#settingsOf(request, caller);
    const archiver = this.#archiverOf(settings);
    const failure = request.time && (await this.#catchUp(archiver, archiver?.refreshedAt === undefined));
    const stored = archiver?.stored;
    const source = await this.#open(settings);
    const explained = (error: unknown) => Promise.reject(withVersionsHint(source, error));
    // A restore is also the remedy for damaged data, in which the deletions may be unreadable.
    const deletions = request.lineage ? [] : await requestedDeletions(deps, request).catch(() => []);
    const plan =
      (await planBefore(deps, source, deletions)) ??
      (await withCause(
        this.#scheduleOf(settings),
        parseMoment(request.time),
        planRestore(deps, source, request, stored),
        failure,
      ).catch(explained));
    const restored_to = rfc3339(plan.restoredTo);
    let response: BackupRestored = {
      restored_to,
      files: 1 + plan.incrementals.length,
      bytes: plan.bytes,
      dry_run,
    };
    const ofFiles = [...(plan.choice === undefined ? [] : [plan.choice]), ...versionWarnings(plan)];
    if (dry_run) {
      const ofKeys = plan.full.lineage === lineageOf(deps.barrier) ? KEYS_UNCHECKED : NEEDS_FORCE;
      const ofToken = ofKeys === NEEDS_FORCE ? [TOKEN_REPLACED] : tokenForecast(caller, plan.restoredTo);
      if (force && ofKeys === KEYS_UNCHECKED)
        return {
          ...response,
          warnings: [...versionWarnings(plan), FILES_UNCHECKED, KEYS_FORCED, ...ofToken],
        };
      const isChosen = force || (keepsKeys && ofKeys === KEYS_UNCHECKED);
      return {
        ...response,
        warnings: [...ofFiles, FILES_UNCHECKED, ...(isChosen ? [] : [ofKeys]), ...ofToken],
      };
    }
    const before = deps.barrier.ledger.head().index;
    // Only a rebuild initializes a cluster that awaits its data, and it has checked that the original is lost.
    const isCopy = !request.replace_original && !isAwaitingData(deps.barrier.ledger);
    const files = await planFiles(deps, { ...source, plan, force }, (done_bytes) => {
      this.#restoring = done_bytes === undefined ? null : { done_bytes, total_bytes: plan.bytes };
    }).catch(explained);
    const fill: typeof files.fill = async (staged, mac) => {
      const read = await files.fill(staged, mac);
      response = { ...response, index: read.taken.head.index, root: read.taken.head.root };
      // Back up the latest writes, so that a second restore can undo this one, even if the files have a gap now.
      if (this.#isActive) await this.#catchUp(archiver, true);
      return read;
    };
    const choices = {
      force,
      keepsKeys,
      revivesCredentials,
      givenKeys,
      replacesOriginal: !isCopy,
      order: order && { ...order, point: requestedPoint(request, deletions.length > 0) },
    };
    const restored = await restoreFiles(deps, { ...files, fill }, choices, host).catch(explained);
    for (const warning of versionWarnings(plan)) deps.env.log.named('backup').write('warn', warning);
    const ofCopy = isCopy ? [COPY_TEXT.cluster] : [];
    if (restored === undefined) {
      const warnings = [...ofFiles, TOKEN_REPLACED, ...ofCopy];
      return { ...response, sealed: true, replaced: true, awaits_keys: true, notices: ofFiles, warnings };
    }
    const replaced = restored.shares === 'of-another-cluster';
    const sealed = deps.barrier.sealed();
    const notices = replaced ? [...ofFiles, ...restored.risks] : [];
    if (sealed || replaced)
      return {
        ...response,
        sealed,
        ...(replaced && { replaced }),
        ...(notices.length > 0 && { notices }),
        warnings: replaced ? [...notices, TOKEN_REPLACED, ...ofCopy] : [],
      };
    deps.replication.history.record('restored', 'warn', `This cluster was restored to ${restored_to}.`);
    const warnings = (await deps.replication.strandedSets())
      .filter(({ cause, to, complete }) => cause === 'restore' && to >= before && !complete)
      .map(incompleteText);
    const ofToken = await tokenOutcome(deps, caller);
    return {
      ...response,
      sealed,
      warnings: [...versionWarnings(plan), ...warnings, ...restored.warnings, ...restored.risks, ...ofToken],
    };
  }

  /**
   * Backs up the latest writes, so that a point-in-time recovery can undo the restore of a snapshot. An unresponsive destination
   * delays that restore only briefly.
   */
  async beforeRestore(): Promise<void> {
    const stored = Promise.all(
      [...this.#schedules.values()].map(({ archiver }) => this.#catchUp(archiver, true)),
    );
    const waiting = createScope();
    await Promise.race([stored, this.#deps.env.timers.sleep(BEFORE_RESTORE_MS_MAX, waiting.signal)]);
    await waiting.end();
  }

  /** Starts to load a point in time. */
  async load(request: LoadRequest, caller: Caller | undefined): Promise<LoadedSnapshotStatus> {
    const deletions = await requestedDeletions(this.#deps, request);
    const time = deletions[0] ? rfc3339(existedAt(deletions[0])) : request.time;
    const moment = parseMoment(time);
    const loadFrom = async (name: string | undefined) => {
      const settings = this.#settingsOf({ ...request, name, lineage: undefined }, caller);
      const schedule = this.#scheduleOf(settings);
      const failure = time && (await this.#catchUp(schedule?.archiver, true));
      return withCause(
        schedule,
        moment,
        this.#load(settings, { ...request, name, time }, false, deletions),
        failure,
      );
    };
    if (request.name || request.path_prefix || request.aws_s3_bucket) return loadFrom(request.name);
    const names = rankBackups(this.#schedules, moment);
    // Without a time or a file the newest state is wanted, so do not fall back to an older backup.
    return withAnyBackup(time || request.file ? names : names.slice(0, 1), loadFrom);
  }

  /** Starts to load one file. Only the file name in the URL is used: no other address is ever called. */
  loadFile(name: string, url: string): Promise<LoadedSnapshotStatus> {
    const { settings } = this.schedule(name);
    const file = url.slice(url.lastIndexOf('/') + 1);
    if (file === '') throw badRequest('url must name a file of the backup');
    return this.#load(settings, { name, file, time: undefined }, true);
  }

  async #load(
    settings: Settings,
    { name, file, time }: Partial<LoadRequest>,
    isExclusive: boolean,
    deletions: readonly DeletedItem[] = [],
  ): Promise<LoadedSnapshotStatus> {
    const deps = this.#deps;
    const stored = this.#archiverOf(settings)?.stored;
    const source = await this.#open(settings);
    const plan: LoadPlan =
      (await planBefore(deps, source, deletions)) ??
      (await planRestore(
        deps,
        source,
        { file, time, lineage: undefined, force: false, dry_run: true },
        stored,
      ).catch((error: unknown) => Promise.reject(withVersionsHint(source, error))));
    if (deletions.length > 0 && plan.deletion === undefined) throw badRequest(NOT_BACKED_UP);
    // Only the files of this lineage are authenticated.
    if (plan.full.lineage !== lineageOf(deps.barrier)) throw badRequest(OF_OTHER_CLUSTER);
    const warnings = versionWarnings(plan);
    const shown = {
      ...(name && { auto_config_name: name }),
      url: urlOf(settings) + (file ?? ''),
      ...(plan.deletion && { before_deletion: plan.deletion.id }),
      ...(warnings.length > 0 && { warnings }),
    };
    return this.loaded.start({ ...backupSource(deps, source, plan), shown, isExclusive });
  }

  /**
   * The WAL positions that incremental backups still need. The WAL is retained for them as for secondaries, within the same
   * limits.
   */
  async logReaders(): Promise<readonly WalFollower[]> {
    if (!this.#isActive) return this.#readersOfSecondary();
    return [...this.#schedules.values()]
      .filter(({ archiver }) => archiver.isIncremental)
      .map(({ archiver: { tip } }) => ({ needs: tip && indexOf(tip.to) + 1, silentMs: 0 }));
  }

  /**
   * The WAL position that a DR secondary retains, so that after a promotion it can continue from its primary's last incremental
   * backup. Times are those of the WAL entries.
   */
  async #readersOfSecondary(): Promise<readonly WalFollower[]> {
    const { barrier } = this.#deps;
    if (barrier.sealed() || barrier.ledger.repairing()) return [];
    // A row that cannot be read gets repaired, and the WAL is truncated as usual meanwhile.
    const stored = await this.#stored().catch(() => []);
    const longest = Math.max(0, ...stored.map(({ settings }) => settings.increment_interval));
    if (longest === 0) return [];
    const head = barrier.ledger.head();
    const last = this.#heads.at(-1);
    if (last === undefined) this.#heads = [head];
    else if (head.time - last.time > longest + SECONDARY_MARGIN_MS) this.#heads = [last, head];
    return [{ needs: this.#heads.length > 1 ? this.#heads[0]?.index : undefined, silentMs: 0 }];
  }

  /**
   * Backs up the newest WAL entries, and returns why that failed, or ''. It does not throw, because a full or read-only
   * destination can still serve a restore.
   */
  async #catchUp(archiver: Archiver | undefined, refreshFirst: boolean): Promise<string> {
    try {
      if (refreshFirst) await archiver?.refreshCatalog();
      await archiver?.incrementalBackup(true);
      return '';
    } catch (error) {
      this.#deps.env.log
        .named('backup')
        .write('warn', 'could not back up the latest writes before a restore', { reason: String(error) });
      return messageOf(error);
    }
  }

  #archiverOf(settings: Settings): Archiver | undefined {
    return this.#scheduleOf(settings)?.archiver;
  }

  #scheduleOf(settings: Settings): Schedule | undefined {
    return [...this.#schedules.values()].find((each) => shareFiles(each.settings, settings));
  }

  #probing(): AccessProbes | undefined {
    if (this.#isActive || this.#deps.edge === undefined || this.#deps.barrier.sealed()) return undefined;
    this.#probes ??= new AccessProbes(this.#deps);
    return this.#probes;
  }

  #stopProbes(): void {
    if (this.#probes === undefined) return;
    this.#probes.stop();
    this.#probes = undefined;
    this.#deps.env.metrics.withdraw(WINDOW_GAUGES);
  }

  /**
   * The recovery window as a DR secondary reports it. It knows only whether its nodes find the files; its primary reports the
   * rest.
   */
  #windowOfSecondary({ settings }: StoredBackup): RecoveryWindow {
    const deps = this.#deps;
    const id = destinationId(deps.env, settings);
    const own = { node: deps.config.apiAddress, access: this.access()?.[id] ?? 'unknown' };
    return windowReport({
      spans: undefined,
      losses: [],
      nodes: [own, ...accessOfNodes(deps, id)],
      keysFrom: 0,
    });
  }

  async #open(settings: Settings): Promise<Source> {
    const schedule = this.#scheduleOf(settings);
    // What the schedule knows of a file says nothing about its earlier versions, and the reverse.
    const annotated = (file: BackupFile) => {
      const known = file.versions ? file : (schedule?.archiver.withFlags(file) ?? file);
      return this.#corrupt.includes(file.name) ? { ...known, isCorrupt: true } : known;
    };
    const onRead: ReadListener = (file, reason) => {
      if (schedule && !file.versions) return schedule.onRead(file, reason);
      const others = this.#corrupt.filter((name) => name !== file.name);
      this.#corrupt = reason === undefined ? others : [...others, file.name].slice(-CORRUPT_FILES_MAX);
    };
    return { ...(await openSource(this.#deps, settings, { annotated })), onRead };
  }

  #settingsOf(request: SourceRequest, caller: Caller | undefined): Settings {
    if (request.name || request.path_prefix || request.aws_s3_bucket) {
      const stored = request.name ? this.schedule(request.name).settings : DEFAULTS;
      const configured = [...this.#schedules.values()].map(({ settings }) => settings);
      return sourceSettings(stored, request, configured, caller);
    }
    const names = [...this.#schedules.keys()].join(', ') || 'none';
    throw badRequest(
      `give the name of a backup, or its destination in path_prefix or aws_s3_bucket; this cluster has: ${names}`,
    );
  }

  #stored(): Promise<readonly StoredBackup[]> {
    return this.#deps.barrier.read(readBackups);
  }

  #isOfOriginal(settings: Settings): boolean {
    return this.#deps.replication.copyState.sharesDestination(destinationId(this.#deps.env, settings));
  }

  #begin(backup: StoredBackup): void {
    this.#end(backup.name);
    if (!this.#isActive) return;
    if (this.#isOfOriginal(backup.settings)) return void this.#ofOriginal.add(backup.name);
    const schedule = new Schedule(this.#deps, backup);
    this.#schedules.set(backup.name, schedule);
    schedule.start();
  }

  #end(name: string): void {
    const stopping = this.#schedules.get(name)?.stop();
    this.#stopping = this.#stopping.then(() => stopping);
    this.#schedules.delete(name);
    this.#ofOriginal.delete(name);
  }
}

/** Exercises every permission that a backup needs with a test file. Returns a warning if deletion is denied. */
async function testDestination(destination: Destination, name: string): Promise<readonly string[]> {
  const content = utf8(name);
  await destination.put(name, { length: content.length, bytes: [content] });
  try {
    let bytes = 0;
    for (const file of await listAll(destination, name)) {
      for await (const piece of destination.get(file)) bytes += piece.length;
    }
    if (bytes !== content.length) throw new Error('a test file was written but could not be read back');
  } catch (error) {
    // Report the first failure, not that of the cleanup.
    await destination.delete(name).catch(() => undefined);
    throw error;
  }
  try {
    await destination.delete(name);
    return [];
  } catch (error) {
    if (!(error instanceof DeleteDenied)) throw error;
    return [deleteDeniedText(error)];
  }
}

/** What a restore has asked for, in the words of its report. A report names no deleted item. */
function requestedPoint({ time, file }: RestoreRequest, isBeforeDeletion: boolean): string {
  const moment = parseMoment(time);
  if (isBeforeDeletion) return 'the time before a deletion';
  if (moment !== undefined) return `the time ${rfc3339(moment)}`;
  return file ? 'a backup file' : 'the latest backup';
}

function newestOf(times: readonly string[]): string {
  return times.filter((time) => time !== '').sort((a, b) => Date.parse(b) - Date.parse(a))[0] ?? '';
}
