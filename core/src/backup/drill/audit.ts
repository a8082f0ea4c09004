/**
 * The audit log of a drill. Its copy serves real secrets, so its entries go to the cluster's own devices, and a request fails if
 * none of them logs it. The devices are read from the DR secondary, so no request to the copy can add or disable one.
 */
import type { AuditBroker, AuditRecord, AuditSink } from '../../model/audit/broker.ts';
import { KEY as HEADERS_KEY } from '../../model/audit/headers.ts';
import type { BackupDeps } from '../deps.ts';

export class DrillAudit implements AuditSink {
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
