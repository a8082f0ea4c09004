/**
 * One drill: copy the DR secondary, promote the copy, check it, and discard it. The DR secondary itself is only read. The hold is
 * an optional period after the built-in checks, in which the operator's programs send their own requests to the copy.
 */
import type { DrillCheck, DrillRecord, DrillStep } from '@holdfast/api/drill';
import { messageOf } from '@holdfast/api/values';
import { backupThrottle } from '../../base/budget.ts';
import { utf8 } from '../../base/bytes.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, Fault, Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { goDuration, rfc3339 } from '../../base/time.ts';
import type { AuditBroker, AuditRecord, AuditSink } from '../../model/audit/broker.ts';
import { KEY as HEADERS_KEY } from '../../model/audit/headers.ts';
import type { Request } from '../../model/logical/request.ts';
import { lookupToken, lookupTokenById } from '../../model/tokens/lookup.ts';
import { revokeTree } from '../../model/tokens/revoke.ts';
import { putOwn } from '../../replication/skeleton/rows.ts';
import { readState } from '../../storage/archive/read.ts';
import { countBytes, entriesIn, writeState } from '../../storage/archive/write.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { stateOptions } from '../archive-of.ts';
import {
  type BackupDeps,
  type CopyRequest,
  type CopyResponse,
  type IsolatedCopy,
  requireBackupIo,
} from '../deps.ts';
import { stampOf } from '../moment.ts';
import { mustServe, type Scratch, withScratch } from '../scratch.ts';
import { type Check, runChecks } from './checks.ts';

export type DrillOptions = {
  readonly checks: readonly Check[];
  /** The token for the checks. Secret. */
  readonly token: string;
  /** How long the copy stays available to the operator's programs; 0 for not at all. */
  readonly holdMs: number;
  readonly from: Request;
};

/**
 * The audit log of a drill. Its copy serves real secrets, so its entries go to the cluster's own devices, and a request fails if
 * none of them logs it. The devices are read from the DR secondary, so no request to the copy can add or disable one.
 */
class DrillAudit implements AuditSink {
  readonly #deps: BackupDeps;
  readonly #drillId: string;
  /** Undefined before `start`, while the copy serves only the drill's own smoke test. */
  #broker: AuditBroker | undefined;

  constructor(deps: BackupDeps, drillId: string) {
    this.#deps = deps;
    this.#drillId = drillId;
  }

  /** Opens the devices. Call it before the first client request. */
  start(): Promise<void> {
    this.#broker = this.#deps.createAudit();
    return this.#broker.start();
  }

  /** Closes the devices. Later requests are refused. */
  async stop(): Promise<void> {
    await this.#broker?.stop();
  }

  async reload(): Promise<void> {
    await this.#broker?.reload();
  }

  async request(record: AuditRecord): Promise<void> {
    // A DR secondary does not watch the audit settings. Reporting a change of any of their keys makes the broker reload them all.
    this.#broker?.changed([HEADERS_KEY]);
    await this.#broker?.request(this.#marked(record));
  }

  async response(record: AuditRecord): Promise<void> {
    await this.#broker?.response(this.#marked(record));
  }

  async refusal(record: AuditRecord, hasRequestLine: boolean): Promise<void> {
    if (!hasRequestLine) this.#broker?.changed([HEADERS_KEY]);
    await this.#broker?.refusal(this.#marked(record), hasRequestLine);
  }

  /** Writes an entry to this node's local audit record, through the cluster's own broker. */
  localRecord(record: AuditRecord, what?: string): Promise<void> {
    return this.#deps.audit.localRecord(this.#marked(record), what);
  }

  #marked(record: AuditRecord): AuditRecord {
    return { ...record, drillId: this.#drillId };
  }
}

export class Drill {
  readonly id: string;
  readonly started: string;
  readonly audit: DrillAudit;
  step: DrillStep = 'copy';
  /** The fraction of the data that has been copied. */
  progress = 0;
  cancelledFor: string | undefined;
  readonly #deps: BackupDeps;
  readonly #options: DrillOptions;
  readonly #scope = createScope();
  readonly #checks: DrillCheck[] = [];
  readonly #warnings: string[] = [];
  readonly #stats = {
    index: 0,
    root: '',
    entries: 0,
    copy_ms: 0,
    time_to_serve_ms: 0,
    requests: 0,
    blocked_calls: 0,
  };
  #opened = 0;
  #held: { readonly copy: IsolatedCopy; release(): void } | undefined;

  constructor(deps: BackupDeps, options: DrillOptions) {
    const now = deps.env.clock.now();
    this.id = stampOf(now);
    this.started = rfc3339(now);
    this.audit = new DrillAudit(deps, this.id);
    this.#deps = deps;
    this.#options = options;
  }

  /** Runs the drill. A failure is returned as a record that did not pass. */
  async run(): Promise<DrillRecord> {
    const { env, config } = this.#deps;
    const cluster = this.#deps.identity();
    const failure = await this.#rehearse().then(() => '', messageOf);
    const failed = this.#checks.filter(({ passed }) => !passed).length;
    const ofChecks = failed > 0 ? `${failed} of ${this.#checks.length} checks failed` : '';
    const error = this.cancelledFor ?? (failure || ofChecks);
    return {
      version: 1,
      id: this.id,
      cluster_id: cluster?.clusterId ?? '',
      cluster_name: cluster?.clusterName ?? '',
      software: config.version,
      started: this.started,
      finished: rfc3339(env.clock.now()),
      passed: error === '',
      error,
      ...this.#stats,
      checks: this.#checks,
      warnings: this.#warnings,
    };
  }

  cancel(reason: string): void {
    if (this.step !== 'discard') this.cancelledFor ??= reason;
    void this.#scope.end();
  }

  /** Sends a request of the operator's programs to the copy. Throws Refusal 400 outside the hold. */
  send(copyRequest: CopyRequest, from: Request): Promise<CopyResponse> {
    return this.#send(this.#mustHold().copy, copyRequest, from);
  }

  /** Ends the hold with the results of the operator's programs. */
  report(results: readonly DrillCheck[]): void {
    this.#mustHold().release();
    this.#held = undefined;
    this.#checks.push(...results);
  }

  async #rehearse(): Promise<void> {
    const { env, barrier } = this.#deps;
    await this.#recordReadiness();
    const bytes = await countBytes(barrier.ledger, paceOf(env), this.#scope.signal);
    const blocked = () => {
      this.#stats.blocked_calls += 1;
    };
    await withScratch(
      this.#deps,
      { bytes, signal: this.#scope.signal, pause: paceOf(env), blocked, audit: this.audit },
      (scratch) =>
        this.#steps(scratch).finally(() => {
          this.step = 'discard';
          this.#held = undefined;
        }),
    ).finally(() => this.audit.stop());
  }

  async #steps({ ledger, open }: Scratch): Promise<void> {
    const { from, holdMs } = this.#options;
    this.#stats.copy_ms = await this.#timed(() => this.#copyInto(ledger));
    const copy = await open();
    this.#opened = this.#deps.env.clock.now();
    this.step = 'promote';
    this.#stats.time_to_serve_ms = await this.#timed(async () => {
      // The copy has no replication link and no host, so the readiness of the real DR secondary counts in place of its own.
      await copy.core.replication.promote({ primaryClusterAddr: '', force: true });
      await mustServe(this.#deps, copy);
    });
    this.step = 'checks';
    await this.audit.start();
    const send = (copyRequest: CopyRequest) => this.#send(copy, copyRequest, from);
    for await (const result of runChecks(this.#deps.env, this.#options, send)) this.#checks.push(result);
    if (holdMs > 0) await this.#hold(copy);
  }

  /**
   * Adds the DR secondary's readiness to the results. Isolation hides the faults of this host, such as an audit device that
   * cannot be opened.
   */
  async #recordReadiness(): Promise<void> {
    const { checks } = await this.#deps.replication.readiness();
    for (const { name, subject, state, reason } of checks) {
      if (name === 'drill' || state === 'go') continue;
      const what = `${name} ${subject}`.trim();
      if (state === 'warn') this.#warnings.push(`${what}: ${reason}`);
      else
        this.#checks.push({
          name: `standby: ${what}`,
          by: 'server',
          passed: false,
          detail: reason,
          duration_ms: 0,
        });
    }
  }

  async #copyInto(ledger: Ledger): Promise<void> {
    const { env, barrier } = this.#deps;
    const throttle = backupThrottle(env, barrier.ledger, this.#scope.signal);
    const options = stateOptions(this.#deps, {
      paged: (fraction, workMs) => {
        this.progress = fraction;
        return throttle.pause(workMs * env.budget.cpuFactor);
      },
    });
    const state = writeState(barrier.ledger, options);
    const { head, own } = await readState(ledger, (message) => env.crypto.sha256(message), state);
    await putOwn(ledger, own);
    Object.assign(this.#stats, { index: head.index, root: head.root, entries: entriesIn(ledger) });
  }

  async #hold(copy: IsolatedCopy): Promise<void> {
    const { holdMs } = this.#options;
    const hold = createScope(this.#scope.signal);
    this.#held = { copy, release: () => void hold.end() };
    this.step = 'hold';
    await this.#deps.env.timers.sleep(holdMs, hold.signal).catch(() => undefined);
    if (!hold.signal.aborted)
      throw new Fault(`the operator's checks reported nothing within ${goDuration(holdMs)}`);
  }

  /** Sends a request to the copy. The server log records each one, because the cluster may have no audit device. */
  async #send(copy: IsolatedCopy, copyRequest: CopyRequest, from: Request): Promise<CopyResponse> {
    if (this.cancelledFor !== undefined) throw badRequest(this.cancelledFor);
    try {
      const request = await requireBackupIo(this.#deps).readRequest(copyRequest, from);
      const { operation, path, remoteAddress } = request;
      const fields = { drill: this.id, operation, path, remote_address: remoteAddress };
      this.#deps.env.log.named('backup').write('info', 'the copy of a drill takes a request', fields);
      this.#stats.requests += 1;
      await repeatRevocation(this.#deps, copy.core.barrier, {
        token: request.token ?? '',
        opened: this.#opened,
      });
      return await copy.handle(request);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return { status: error.status, headers: {}, body: utf8(JSON.stringify({ errors: error.errors })) };
    }
  }

  #mustHold(): { readonly copy: IsolatedCopy; release(): void } {
    if (this.#held === undefined)
      throw badRequest(`the drill is at the step "${this.step}", and has no copy`);
    return this.#held;
  }

  async #timed(work: () => Promise<void>): Promise<number> {
    const { clock } = this.#deps.env;
    const begun = clock.monotonic();
    await work();
    return Math.ceil(clock.monotonic() - begun);
  }
}

/**
 * The copy of a drill does not follow the WAL. So before it accepts a token, it checks on the DR secondary that the token is still
 * valid. Revokes in the copy what the DR secondary has revoked of `token`. Tokens created from `opened` on (ms since 1970) are the
 * copy's own; for those and for batch tokens, the nearest copied ancestor is checked.
 */
async function repeatRevocation(
  { env, barrier: secondary }: BackupDeps,
  copy: BarrierControl,
  { token, opened }: { readonly token: string; readonly opened: number },
): Promise<void> {
  const deps = { env, cipher: copy.cipher };
  const inherited = await copy.read(async (tx) => {
    let entry = await lookupToken(tx, deps, token);
    while (entry !== undefined && (entry.type === 'batch' || entry.creationTime >= opened))
      entry = entry.parent === '' ? undefined : await lookupTokenById(tx, deps, entry.parent);
    return entry;
  });
  if (inherited === undefined || (await secondary.read((tx) => lookupTokenById(tx, deps, inherited.id))))
    return;
  await copy.transact((tx) => revokeTree(tx, deps, inherited.id));
}
