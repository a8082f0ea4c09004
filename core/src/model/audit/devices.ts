/**
 * The audit broker. Every line goes to every device that selects it, and a request that cannot be logged is not executed. The
 * "writer" is the main thread, which opens the devices; request workers relay their lines to it. The local audit log is a node's
 * own file for operations that no device can record.
 *
 * Invariants
 *   -    A line that no device accepted fails its request (fail closed), unless the filters of all devices reject it and
 *        there is no fallback device.
 *   -    An operation on the devices themselves goes to the local audit log if none of them accepts its line. Otherwise
 *        they could not be repaired.
 *   R25  A DR operation is not executed if neither the local audit log nor the server's log accepted its line.
 *   -    A device that cannot be opened stays in use as a failing one and is tried again: an audit log must not
 *        end silently because a disk was late.
 *   -    A device that hangs blocks only requests that no other device could log, and never a role change or a seal that has begun.
 *   -    A request that is served has both of its lines. Only refusals are omitted, and a summary counts them.
 *   -    A line goes to the devices of the table as it was when the line came, or later. A stopped broker accepts none.
 */

import { messageOf } from '@holdfast/api/values';
import type { Env, Log, LogLevel } from '../../base/env.ts';
import type { CompileRegex } from '../../base/expression.ts';
import { uuid } from '../../base/ids.ts';
import { isSmallJson } from '../../base/json-text.ts';
import { AUDIT_REMINDER_MS, AUDIT_REOPEN_MS, AUDIT_TOKENS_BYTES_MAX } from '../../base/limits.ts';
import { paceOf, runPaced, runSync, type Steps } from '../../base/pace.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import { badRequest, Fault, Refusal } from '../../base/refusal.ts';
import { Reloader } from '../../base/reloader.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import { OverShare } from '../../base/shares.ts';
import { SingleFlight } from '../../base/single-flight.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { isRead } from '../logical/request.ts';
import {
  type AuditBroker,
  type AuditRecord,
  type AuditSink,
  type AuditTest,
  type DeviceState,
  isAuthorized,
  type LineResult,
  type Relayed,
} from './broker.ts';
import {
  type AuditDevice,
  Congested,
  LONG_LINE_MIN,
  NoShareLeft,
  type OpenDevice,
  Unreachable,
} from './device.ts';
import { auditLine, knownHead, type LineStyle, omissionLine, testLine } from './entry.ts';
import { HangWatch, Hung } from './hang-watch.ts';
import {
  type AuditedHeaders,
  DEFAULT_AUDITED_HEADERS,
  getAuditedHeaders,
  KEY as HEADERS_KEY,
} from './headers.ts';
import { CUT, type Hashing, hashingOf, NAME_LENGTH_MAX } from './hmac.ts';
import { boolOption, lineOptions } from './options.ts';
import { probeDevice } from './probe.ts';
import { RefusalBudget } from './refusal-budget.ts';
import {
  EVERYTHING,
  type FilterInput,
  filterInput,
  parseSelection,
  type Selection,
  TEST_INPUT,
  withoutExcluded,
} from './selection.ts';
import { type AuditEntry, isAuditTable, listAuditEntries } from './table.ts';

/** Writes a line to the server's log whatever its level; rejects when the log did not take it. */
export type MustLog = (
  level: LogLevel,
  message: string,
  fields: Readonly<Record<string, string>>,
) => Promise<void>;

/** Passes a line to `writeRelayed` of the writer's broker. */
type Relay = (deviceUuid: string, line: string) => Promise<boolean>;

export type AuditBrokerDeps = {
  readonly env: Env;
  readonly store: Store;
  readonly openDevice: OpenDevice;
  /** Opens this node's local audit log for operations on a DR secondary. If undefined, the server log is used. */
  readonly openLocalRecord: (() => Promise<AuditDevice>) | undefined;
  /** Absent: a filter with `matches` is refused. */
  readonly loadRegex?: (() => Promise<CompileRegex>) | undefined;
  /** Absent: `env.log` is trusted to take every line. */
  readonly mustLog?: MustLog | undefined;
  /** In a request worker, in place of `openDevice`. */
  readonly relay?: Relay;
  /** In the copy of a drill: receives all its entries, whatever devices the copy has. */
  readonly divertTo?: AuditSink | undefined;
  /** Whether a role change or a seal is waiting for the requests in flight. */
  readonly isStopping?: () => boolean;
};

/** Creates a broker in the stopped state. */
export function createAuditBroker(deps: AuditBrokerDeps): AuditBroker {
  return new Broker(deps);
}

/** The writer has disabled the device since this worker read the table. */
class DeviceGone extends Fault {}

/** How often a line is rebuilt because all its devices were disabled while it was being written. */
const REBUILDS_MAX = 3;
const NONE_WORKS = '; requests are refused until one works';

/** A device in use. `device` is undefined while it cannot be opened. */
type OpenedDevice = {
  readonly entry: AuditEntry;
  readonly selection: Selection;
  style: LineStyle;
  device: AuditDevice | undefined;
  /** The open in progress. Lines that arrive meanwhile wait for it. */
  opening: Promise<AuditDevice> | undefined;
  /** Set when it is no longer in use. A device that finishes opening after that is closed again. */
  closed: boolean;
  /** Monotonic ms before which opening is not tried again, and why the last try failed. */
  nextTry: number;
  problem: unknown;
  /** From its first failure until it works again. */
  failing: Failing | undefined;
  hasWritten: boolean;
  readonly watch: HangWatch;
};

/**
 * How often a device has failed, when that was last logged (monotonic ms), and whether the message said that requests are
 * refused.
 */
type Failing = { times: number; loggedAt: number; effectLogged: boolean };

const ABOUT_DEVICES = /^sys\/audit(\/|$)/;

const STOPPED = 'the audit devices of this node are not open, so the request was not served; try again';

const METRICS = {
  request: { time: 'vault.audit.log_request', failures: 'vault.audit.log_request_failure' },
  response: { time: 'vault.audit.log_response', failures: 'vault.audit.log_response_failure' },
} as const;

const FALLBACK_METRICS = {
  success: 'vault.audit.fallback.success',
  miss: 'vault.audit.fallback.miss',
} as const;

/** Omitted refusals are summarized after this long. */
const SUMMARY_MS = 10_000;

const NO_SHARE_LEFT = new NoShareLeft('no share of the audit device is left');
const OVER_SHARE = new OverShare(
  'audit_log',
  429,
  "requests of this kind, mount or namespace have used their share of the audit log's disk; an operator must free space or set audit_log_max_size",
);

/** Data of this many characters holds at most 512 values: a millisecond or two of hashing. */
const SMALL_LENGTH_MAX = 4096;

/** Returns the parts of a line that may be large. `withHead` includes the body and query of the request. */
function dataOf({ request, envelope, response, errors }: AuditRecord, withHead: boolean): readonly unknown[] {
  const responseParts = [
    envelope?.['data'],
    envelope?.['warnings'] ?? response?.warnings,
    response?.bare,
    errors,
  ];
  return withHead ? [request.body, request.query, responseParts] : responseParts;
}

function isSmall({ response }: AuditRecord, data: readonly unknown[]): boolean {
  return response?.raw === undefined && isSmallJson(data, SMALL_LENGTH_MAX);
}

class Broker implements AuditBroker {
  readonly #deps: AuditBrokerDeps;
  readonly #log: Log;
  readonly #opened = new Map<string, OpenedDevice>();
  /** Devices that passed their test and wait for the commit of their row. */
  readonly #prepared = new Map<string, OpenedDevice>();
  readonly #probes = new SingleFlight<void>();
  /** Reloads the table and the audited headers. Undefined while stopped. */
  #settings: Reloader | undefined;
  #headers: AuditedHeaders = DEFAULT_AUDITED_HEADERS;
  #localRecord: Promise<AuditDevice> | undefined;
  /** Lines of the local audit log are hashed with a per-process salt, since they need not be compared. */
  readonly #localHashing: Hashing;
  readonly #refusals: RefusalBudget;
  /** Owns the wait for the next summary. */
  #summary: Scope | undefined;

  constructor(deps: AuditBrokerDeps) {
    this.#deps = deps;
    this.#log = deps.env.log.named('audit');
    this.#localHashing = hashingOf(deps.env.crypto, uuid(deps.env.entropy));
    this.#refusals = new RefusalBudget(deps.env.clock);
  }

  get isStopped(): boolean {
    return this.#settings === undefined;
  }

  devices(): readonly DeviceState[] {
    return [...this.#opened].map(([path, opened]) => ({ path, isFailing: !works(opened) }));
  }

  isFailing(): boolean {
    const general = selected([...this.#opened.values()], TEST_INPUT);
    return general.length > 0 && !general.some(works);
  }

  async test(how: AuditTest): Promise<string | undefined> {
    const all = this.isStopped ? await this.#storedDevices() : [...this.#opened.values()];
    const general = selected(all, TEST_INPUT);
    if (general.length === 0) return undefined;
    const problems: string[] = [];
    const tests = general.map((opened) =>
      this.#testDevice(opened, how).catch((error: unknown) => {
        if (error instanceof Congested) return;
        problems.push(`${opened.entry.path}: ${messageOf(error)}`);
        throw error;
      }),
    );
    return Promise.any(tests).then(
      () => undefined,
      () => problems.join('; '),
    );
  }

  async #storedDevices(): Promise<readonly OpenedDevice[]> {
    const { store, loadRegex } = this.#deps;
    const devices = (await store.read(listAuditEntries)).map(async (entry) =>
      this.#closedDevice(entry, await parseSelection(entry.options, loadRegex).catch(() => EVERYTHING)),
    );
    return Promise.all(devices);
  }

  /**
   * Tests a device: `open` only opens it, `write` writes a test line, and `retry` writes one unless the device is known to work.
   * A device in use is tested itself: a new connection would not show that the collector has stopped reading.
   */
  async #testDevice(opened: OpenedDevice, how: AuditTest): Promise<void> {
    if (opened.watch.isHung) throw new Hung();
    if (how === 'open') return this.#probe(opened.entry);
    const line = this.#testLine(opened.selection);
    if (this.#opened.get(opened.entry.path) !== opened) return this.#probe(opened.entry, line);
    // Requests have written their lines successfully since.
    if (how === 'retry' && opened.device && opened.failing === undefined && opened.hasWritten) return;
    opened.hasWritten = false;
    await opened.watch.wait(this.#writeTestLine(opened, line));
  }

  async #probe(entry: AuditEntry, line?: string): Promise<void> {
    const { env, openDevice } = this.#deps;
    await this.#probes.share(
      `${entry.uuid} ${line === undefined}`,
      () => probeDevice(openDevice, entry, line),
      (done) => {
        const watch = new HangWatch(env);
        return watch.wait(done).finally(() => watch.release());
      },
    );
  }

  /**
   * Waits for a device call that writes `length` characters. `canDoWithout` says whether the request can do without this device, and
   * so may stop waiting if it hangs. A request worker just calls, because the writer watches for hangs on its behalf.
   */
  #waitFor<T>(
    opened: OpenedDevice,
    call: () => Promise<T>,
    canDoWithout: () => boolean,
    length?: number,
  ): Promise<T> {
    if (this.#deps.relay !== undefined) return call();
    const { watch } = opened;
    const mayGiveUp = () => opened.closed || this.#deps.isStopping?.() === true || canDoWithout();
    if (watch.isHung && mayGiveUp() && (length === undefined || !watch.reserve(length)))
      return Promise.reject(new Hung());
    return watch.wait(call(), mayGiveUp);
  }

  async #writeTestLine(opened: OpenedDevice, line: string): Promise<void> {
    const device = await this.#open(opened);
    await device.write(line).catch((error: unknown) => {
      this.#dropUnreachable(opened, device, error);
      throw error;
    });
    this.#noteSuccess(opened);
  }

  #testLine(selection: Selection): string {
    const { entropy, clock } = this.#deps.env;
    return runSync(withoutExcluded(testLine(uuid(entropy), clock.now()), selection));
  }

  takesAtOnce(record: AuditRecord): boolean {
    if (this.#settings === undefined || this.#settings.current() !== undefined) return false;
    for (const { device, failing } of this.#opened.values()) {
      if (device === undefined || failing !== undefined || device.shares !== undefined) return false;
    }
    return isSmall(record, dataOf(record, true));
  }

  request(record: AuditRecord): Promise<void> {
    return this.#deps.divertTo?.request(record) ?? this.#writeAll('request', record);
  }

  response(record: AuditRecord): Promise<void> {
    return this.#deps.divertTo?.response(record) ?? this.#writeAll('response', record);
  }

  omitsRefusal(record: AuditRecord): boolean {
    return !isAuthorized(record) && this.#refusals.isSpent(record);
  }

  async refusal(record: AuditRecord, hasRequestLine: boolean): Promise<void> {
    if (this.#deps.divertTo !== undefined) return this.#deps.divertTo.refusal(record, hasRequestLine);
    if (!hasRequestLine && this.omitsRefusal(record)) return this.#omit(record);
    try {
      if (!hasRequestLine) await this.#writeAll('request', record);
      await this.#writeAll('response', record);
    } catch (error) {
      if (error === OVER_SHARE) this.#omit(record);
      // The reason for refusing an authorized request, such as a missing secret, is not revealed unaudited.
      if (error !== OVER_SHARE || isAuthorized(record)) throw error;
    }
  }

  #omit(record: AuditRecord): void {
    const { metrics, timers } = this.#deps.env;
    metrics.increment('holdfast.audit.refusals_omitted');
    if (!this.#refusals.omit(record)) return;
    this.#summary = createScope();
    timers.sleep(SUMMARY_MS, this.#summary.signal).then(
      () => this.#summarize(),
      () => undefined,
    );
  }

  /** Reports the omitted refusals to the server's log and to the general devices. No request waits for that. */
  #summarize(): void {
    const sources = this.#refusals.takeOmitted();
    if (sources.size === 0) return;
    const { entropy, clock } = this.#deps.env;
    const count = sources.values().reduce((sum, one) => sum + one);
    this.#log.write('warn', 'too many requests were refused to give each an audit entry', { omitted: count });
    const line = omissionLine(uuid(entropy), clock.now(), { count, sources: Object.fromEntries(sources) });
    for (const opened of selected([...this.#opened.values()], TEST_INPUT)) {
      if (!works(opened)) continue;
      opened.device
        ?.write(runSync(withoutExcluded(line, opened.selection)))
        .catch((error: unknown) => this.#logFailure(opened, 'write', error));
    }
  }

  async writeRelayed(deviceUuid: string, lines: readonly string[]): Promise<Relayed> {
    const loading = this.#settings?.current();
    if (loading !== undefined) await loading;
    if (this.isStopped) throw new Refusal(503, STOPPED);
    for (const opened of this.#opened.values()) {
      if (opened.entry.uuid !== deviceUuid) continue;
      const { takesBlocks, shares } = opened.device ?? {};
      const length = lines.reduce((sum, line) => sum + line.length + 1, 0);
      if (takesBlocks && shares === undefined && length < LONG_LINE_MIN)
        return this.#writeOfWorker(opened, lines.join('\n')).then(() => true);
      const results = lines.map((line): LineResult | Promise<LineResult> =>
        shares?.admits(line) === false
          ? 'no-share-left'
          : this.#writeOfWorker(opened, line).then(
              () => 'written',
              () => 'failed',
            ),
      );
      return Promise.all(results);
    }
    return false;
  }

  async #writeOfWorker(opened: OpenedDevice, text: string): Promise<void> {
    let { device } = opened;
    // Which devices the worker has chosen is unknown here.
    const canDoWithout = () =>
      [...this.#opened.values()].some(
        (other) => works(other) && !other.selection.filter && !other.selection.isFallback,
      );
    try {
      device ??= await this.#waitFor(opened, () => this.#open(opened), canDoWithout);
      await this.#waitFor(opened, device.write.bind(device, text), canDoWithout, text.length);
    } catch (error) {
      this.#dropUnreachable(opened, device, error);
      const hasOther = [...this.#opened.values()].some((other) => other !== opened && !other.failing);
      this.#logFailure(opened, 'write', error, hasOther ? '' : NONE_WORKS);
      throw error;
    }
    this.#noteSuccess(opened);
  }

  localRecord(record: AuditRecord, what = 'DR operation'): Promise<void> {
    return this.#deps.divertTo?.localRecord(record, what) ?? this.#keepLocally(record, what);
  }

  async #keepLocally(record: AuditRecord, what: string): Promise<void> {
    const { env, openLocalRecord } = this.#deps;
    const { path, remoteAddress, id } = record.request;
    const name = record.caller?.token.displayName;
    const fields = {
      path,
      remote_address: remoteAddress,
      request_id: id,
      ...(name && { display_name: name }),
    };
    if (openLocalRecord === undefined) return this.#mustLog('info', what, fields);
    const style = { raw: false, hmacAccessor: true, elideListResponses: false, ...this.#localHashing };
    const lineSteps = auditLine('request', record, { ...style, headers: this.#headers }, env.clock.now());
    const line = await runPaced(lineSteps, paceOf(env));
    try {
      this.#localRecord ??= openLocalRecord();
      await (await this.#localRecord).write(line);
    } catch (error) {
      // In a disaster, a full disk must not keep an operator from promoting, so the server log is used instead.
      this.#localRecord = undefined;
      const detail = { ...fields, error: String(error) };
      await this.#mustLog('error', `could not write to the local record: ${what}`, detail);
    }
  }

  async #mustLog(...[level, message, fields]: Parameters<MustLog>): Promise<void> {
    const { mustLog } = this.#deps;
    if (mustLog === undefined) return this.#log.write(level, message, fields);
    try {
      await mustLog(level, message, fields);
    } catch {
      throw new Fault('the audit entry could not be written to the local record or the server log');
    }
  }

  async start(): Promise<void> {
    await this.stop();
    const settings: Reloader = new Reloader(
      () => this.#load(settings),
      (error) => {
        if (this.#settings === settings)
          this.#log.write('error', 'could not load the audit devices', { error: messageOf(error) });
      },
    );
    this.#settings = settings;
    settings.invalidate();
    await settings.current();
    await Promise.allSettled(
      [...this.#opened.values()].map(({ opening, watch }) => opening && watch.wait(opening)),
    );
  }

  changed(keys: readonly string[]): void {
    if (keys.some((key) => key === HEADERS_KEY || isAuditTable(key))) this.#settings?.invalidate();
  }

  /** Devices that stay in the table stay open. New ones open in the background, and their lines wait for that. */
  async #load(settings: Reloader): Promise<void> {
    const { entries, headers } = await this.#deps.store.read(async (tx) => ({
      entries: await listAuditEntries(tx),
      headers: await getAuditedHeaders(tx),
    }));
    const devices: OpenedDevice[] = [];
    for (const entry of entries) {
      const known = [this.#opened.get(entry.path), this.#prepared.get(entry.path)].find(
        (opened) => opened?.entry.uuid === entry.uuid,
      );
      devices.push(known ?? this.#closedDevice(entry, await this.#storedSelection(entry)));
    }
    if (this.#settings !== settings) return;
    const before = [...this.#opened.values()];
    this.#headers = headers;
    this.#opened.clear();
    for (const opened of before) if (!devices.includes(opened)) void this.#close(opened);
    for (const opened of devices) {
      const { path } = opened.entry;
      this.#opened.set(path, opened);
      if (this.#prepared.get(path) === opened) this.#prepared.delete(path);
      if (!before.includes(opened))
        this.#open(opened).catch((error: unknown) => this.#logFailure(opened, 'open', error));
    }
  }

  /** Version 0.1.0 stored these options unchecked, and wrote every line. A device whose options are invalid keeps doing so. */
  async #storedSelection({ path, options, format }: AuditEntry): Promise<Selection> {
    try {
      return await parseSelection(options, this.#deps.loadRegex);
    } catch (error) {
      if (format !== undefined || !(error instanceof Refusal)) throw error;
      this.#log.write(
        'error',
        'audit device has invalid options and logs every entry unfiltered; enable it again',
        {
          path,
          error: error.message,
        },
      );
      return EVERYTHING;
    }
  }

  async stop(): Promise<void> {
    this.#settings = undefined;
    void this.#summary?.end();
    this.#summarize();
    const devices = [...this.#opened.values(), ...this.#prepared.values()];
    this.#opened.clear();
    this.#prepared.clear();
    await Promise.all(devices.map((opened) => this.#close(opened)));
  }

  async reload(): Promise<void> {
    for (const opened of this.#opened.values()) {
      opened.nextTry = 0;
      const { device } = opened;
      await device?.reopen().catch((error: unknown) => {
        this.#dropUnreachable(opened, device, error);
        this.#logFailure(opened, 'reopen', error);
      });
    }
    const record = this.#localRecord;
    await record
      ?.then((device) => device.reopen())
      .catch((error: unknown) => {
        this.#localRecord = undefined;
        this.#log.write('error', 'could not reopen the local record of DR operations', {
          error: String(error),
        });
      });
  }

  async prepare(entry: AuditEntry): Promise<void> {
    const selection = await parseSelection(entry.options, this.#deps.loadRegex);
    const skipsTest = entry.options['skip_test'] !== '' && boolOption(entry.options, 'skip_test', false);
    const opened = this.#closedDevice(entry, selection);
    const before = this.#prepared.get(entry.path);
    if (before !== undefined) await this.#close(before);
    this.#prepared.set(entry.path, opened);
    try {
      this.#refuseSecondFallback(opened);
      const device = await this.#open(opened);
      this.#refuseSecond(opened);
      if (!skipsTest && (selection.filter?.(TEST_INPUT) ?? true))
        await device.write(this.#testLine(selection));
    } catch (error) {
      if (skipsTest && error instanceof Unreachable) return;
      this.#prepared.delete(entry.path);
      await this.#close(opened);
      throw error instanceof Refusal
        ? error
        : badRequest(`audit backend failed test message: ${messageOf(error)}`);
    }
  }

  /**
   * Throws Refusal 400 if another device has the same destination. Two devices on one file would write every line twice, and
   * break each other's lines.
   */
  #refuseSecond(added: OpenedDevice): void {
    const destination = added.device?.place;
    for (const other of [...this.#opened.values(), ...this.#prepared.values()]) {
      if (
        destination !== undefined &&
        other.entry.path !== added.entry.path &&
        other.device?.place === destination
      ) {
        throw badRequest(`the audit device ${other.entry.path} writes to ${destination} already`);
      }
    }
  }

  #refuseSecondFallback(added: OpenedDevice): void {
    if (!added.selection.isFallback) return;
    for (const other of [...this.#opened.values(), ...this.#prepared.values()]) {
      if (other !== added && other.selection.isFallback)
        throw badRequest(`the audit device ${other.entry.path} is already the fallback device`);
    }
  }

  #devicesFor(record: AuditRecord): readonly OpenedDevice[] {
    const all = [...this.#opened.values()];
    if (all.every(({ selection }) => selection === EVERYTHING)) return all;
    return selected(all, filterInput(record));
  }

  async #writeAll(type: 'request' | 'response', record: AuditRecord, rebuilds = 0): Promise<void> {
    const loading = this.#settings?.current();
    if (loading !== undefined) await loading;
    if (this.isStopped) throw new Refusal(503, STOPPED);
    if (this.#opened.size === 0) return;
    const { clock, metrics } = this.#deps.env;
    const begun = clock.monotonic();
    const now = clock.now();
    const devices = this.#devicesFor(record);
    if (devices.length === 0) return metrics.increment(FALLBACK_METRICS.miss);
    const failures: [OpenedDevice, unknown][] = [];
    let overShare = 0;
    let longest = '';
    const canDoWithout = () => ABOUT_DEVICES.test(record.request.path) || devices.some(works);
    const writes = devices.map(async (opened) => {
      let { device } = opened;
      try {
        device ??= await this.#waitFor(opened, () => this.#open(opened), canDoWithout);
        const style = this.#styleOf(opened);
        const pace = paceOf(this.#deps.env);
        const data = dataOf(record, knownHead(record, style, now) === undefined);
        let line: string;
        if (isSmall(record, data)) {
          line = runSync(lineFor(opened, auditLine(type, record, style, now)));
        } else {
          await pace();
          line = await runPaced(lineFor(opened, auditLine(type, record, style, now)), pace);
          await pace();
        }
        if (line.length > longest.length) longest = line;
        if (device.shares?.admits(line) === false) throw NO_SHARE_LEFT;
        await this.#waitFor(opened, device.write.bind(device, line), canDoWithout, line.length);
        this.#noteSuccess(opened);
        if (opened.selection.isFallback) metrics.increment(FALLBACK_METRICS.success);
      } catch (error) {
        if (error instanceof NoShareLeft) {
          overShare += 1;
          return metrics.increment('holdfast.audit.over_share');
        }
        this.#dropUnreachable(opened, device, error);
        failures.push([opened, error]);
        if (!(error instanceof DeviceGone)) metrics.increment('vault.audit.sink.failure');
      }
    });
    for (const write of writes) await write;
    if (longest.length > NAME_LENGTH_MAX / 2 && longest.includes(CUT))
      metrics.increment('holdfast.audit.entries_truncated');
    // The response line repeats the request line, which may have been written before the request was refused.
    if (type === 'response' && record.status !== undefined && !isAuthorized(record))
      this.#refusals.charge(record, 2 * longest.length);
    const isAccepted = failures.length + overShare < devices.length;
    // After a write has taken effect, its client must not be told to try again.
    const mayRetry = type === 'request' || record.status !== undefined || isRead(record.request);
    const isRepair = isAuthorized(record) && ABOUT_DEVICES.test(record.request.path);
    if (overShare === devices.length && mayRetry && !isRepair) throw OVER_SHARE;
    if (!isAccepted && rebuilds < REBUILDS_MAX && failures.some(([, error]) => error instanceof DeviceGone))
      return this.#writeAll(type, record, rebuilds + 1);
    const effect = isAccepted ? '' : NONE_WORKS;
    for (const [opened, error] of failures) this.#logFailure(opened, type, error, effect);
    metrics.sample(METRICS[type].time, clock.monotonic() - begun);
    metrics.increment(METRICS[type].failures, isAccepted ? 0 : 1);
    if (isAccepted) return;
    // Not a Fault: the log has the reason once, by device, and needs no line for each request.
    if (!ABOUT_DEVICES.test(record.request.path))
      throw new Refusal(500, 'internal error: no audit device logged the request');
    if (type === 'request') await this.#keepLocally(record, 'audit device operation');
  }

  #styleOf(opened: OpenedDevice): LineStyle {
    if (opened.style.headers !== this.#headers) opened.style = { ...opened.style, headers: this.#headers };
    return opened.style;
  }

  #closedDevice(entry: AuditEntry, selection: Selection): OpenedDevice {
    return {
      entry,
      selection,
      style: {
        ...lineOptions(entry.options),
        ...hashingOf(this.#deps.env.crypto, entry.salt),
        headers: this.#headers,
        tokens: new RecentlyUsed(AUDIT_TOKENS_BYTES_MAX),
        mounts: new WeakMap(),
      },
      device: undefined,
      opening: undefined,
      closed: false,
      nextTry: 0,
      problem: undefined,
      failing: undefined,
      hasWritten: false,
      watch: new HangWatch(this.#deps.env),
    };
  }

  /** Returns the device, opening it if needed. Rejects at once while the last failure is recent. */
  #open(opened: OpenedDevice): Promise<AuditDevice> {
    if (opened.device !== undefined) return Promise.resolve(opened.device);
    // Each attempt may take seconds, and would hold up the requests that another device logs.
    if (opened.problem instanceof Unreachable) return Promise.reject(opened.problem);
    opened.opening ??= this.#tryOpen(opened).finally(() => {
      opened.opening = undefined;
    });
    return opened.opening;
  }

  /** A device that has lost its collector is treated like one that never reached it. */
  #dropUnreachable(opened: OpenedDevice, device: AuditDevice | undefined, error: unknown): void {
    if (!(error instanceof Unreachable) || device === undefined || device !== opened.device) return;
    opened.device = undefined;
    opened.problem = error;
    device.close().catch((failure: unknown) => this.#logFailure(opened, 'close', failure));
    this.#reopenLater(opened).catch(() => undefined);
  }

  /** Retries an unreachable device in the background. Writing a line never does. */
  async #reopenLater(opened: OpenedDevice): Promise<void> {
    await this.#deps.env.timers.sleep(AUDIT_REOPEN_MS);
    opened.nextTry = 0;
    if (!opened.closed) await this.#tryOpen(opened);
  }

  async #tryOpen(opened: OpenedDevice): Promise<AuditDevice> {
    const { env, openDevice, relay } = this.#deps;
    if (relay !== undefined) {
      opened.device = relayedDevice(opened.entry.uuid, relay);
      return opened.device;
    }
    if (env.clock.monotonic() < opened.nextTry) throw opened.problem;
    opened.nextTry = env.clock.monotonic() + AUDIT_REOPEN_MS;
    if (!(opened.problem instanceof Unreachable)) opened.problem = new Fault('audit device is not open');
    const device = await openDevice(opened.entry.type, opened.entry.options).catch((error: unknown) => {
      opened.problem = error;
      if (error instanceof Unreachable) this.#reopenLater(opened).catch(() => undefined);
      throw error;
    });
    if (opened.closed) {
      await device.close();
      throw new Fault('audit device was closed');
    }
    opened.device = device;
    return device;
  }

  async #close(opened: OpenedDevice): Promise<void> {
    opened.closed = true;
    const { device, watch } = opened;
    if (device !== undefined)
      await watch.wait(device.close()).catch((error: unknown) => this.#logFailure(opened, 'close', error));
    watch.release();
    opened.device = undefined;
  }

  /** A failing device fails for every request, so it logs only a periodic reminder with the count. The disk may be full. */
  #logFailure(opened: OpenedDevice, doing: string, error: unknown, effect = ''): void {
    const now = this.#deps.env.clock.monotonic();
    opened.failing ??= { times: 0, loggedAt: Number.NEGATIVE_INFINITY, effectLogged: false };
    const { failing } = opened;
    failing.times += 1;
    const due = now - failing.loggedAt >= AUDIT_REMINDER_MS || (effect !== '' && !failing.effectLogged);
    if (due) failing.loggedAt = now;
    failing.effectLogged ||= effect !== '';
    this.#log.write(due ? 'error' : 'debug', `audit device failed${effect}`, {
      path: opened.entry.path,
      doing,
      error: messageOf(error),
      times: failing.times,
    });
  }

  #noteSuccess(opened: OpenedDevice): void {
    opened.hasWritten = true;
    if (opened.failing === undefined) return;
    const { times } = opened.failing;
    opened.failing = undefined;
    this.#log.write('info', 'audit device recovered', { path: opened.entry.path, failed: times });
  }
}

function works({ failing, watch }: OpenedDevice): boolean {
  return failing === undefined && !watch.isHung;
}

/** The devices that select the lines of a request, or else the fallback device. */
function selected(all: readonly OpenedDevice[], input: FilterInput): readonly OpenedDevice[] {
  const wanting = all.filter(({ selection }) => !selection.isFallback && (selection.filter?.(input) ?? true));
  return wanting.length > 0 ? wanting : all.filter(({ selection }) => selection.isFallback);
}

function relayedDevice(deviceUuid: string, relay: Relay): AuditDevice {
  return {
    async write(line) {
      if (!(await relay(deviceUuid, line))) throw new DeviceGone('audit device was disabled');
    },
    reopen: async () => undefined,
    close: async () => undefined,
  };
}

function lineFor({ selection }: OpenedDevice, whole: Steps<string>): Steps<string> {
  return selection.exclusions.length === 0 ? whole : excluding(whole, selection);
}

function* excluding(whole: Steps<string>, selection: Selection): Steps<string> {
  return yield* withoutExcluded(yield* whole, selection);
}
