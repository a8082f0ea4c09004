/** Where the pipeline hands its audit entries. `audit/devices.ts` implements it. */
import type { Caller } from '../logical/context.ts';
import type { AuthBlock, Request, Response } from '../logical/request.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { AccessPath } from '../policy/acl.ts';
import type { AuditEntry } from './table.ts';

export type AuditRecord = {
  readonly request: Request;
  readonly caller: Caller | undefined;
  readonly mount: MountEntry | undefined;
  /** The ID of the drill whose copy serves the request. */
  readonly drillId?: string;
  /** Of the mount's external plugin, while it runs on this node. */
  readonly running?: { readonly version: string; readonly sha256: string } | undefined;
  /** What the policies were asked for: `create` where the entry was not there yet. Absent: the request's own. */
  readonly operation?: Request['operation'] | 'create' | 'recover' | 'scan' | undefined;
  /** Whether policies let the request through; absent when it did not come so far. */
  readonly allowed?: boolean | undefined;
  /** The path as the policies saw it. */
  readonly asked?: AccessPath | undefined;
  /** Whom Vault counts as the client. Asked only when a line is written. */
  readonly clientId?: (() => string) | undefined;
  /** One list for both lines of a request: the second line takes from it what the first one has built. */
  readonly heads?: LineHead[];
  /** Only for the response line. What the client gets, envelope members by name. */
  readonly response?: Response | undefined;
  readonly envelope?: Readonly<Record<string, unknown>> | undefined;
  /** The token of a login or of a renewal, also when the answer was wrapped. */
  readonly granted?: AuthBlock | undefined;
  /** Why the request was refused, and the status of that answer. */
  readonly errors?: readonly string[];
  readonly status?: number;
};

/** The members `auth` and `request` of a line, and what they were made of. */
export type LineHead = {
  readonly style: object;
  readonly record: AuditRecord;
  readonly now: number;
  readonly text: string;
};

/** A device fails from an error until it takes a line again. */
export type DeviceState = { readonly path: string; readonly isFailing: boolean };

/** False when the device is no longer in the table. A device that takes lines one by one says for each whether it did. */
export type Relayed = boolean | readonly boolean[];

/** `write` sends a test line. `retry` does so unless the device is in use and has taken its last line. */
export type AuditTest = 'open' | 'retry' | 'write';

export type AuditSink = Pick<AuditBroker, 'request' | 'response' | 'localRecord'>;

export interface AuditBroker {
  /** Before `start` and after `stop`. Then `request` and `response` reject with Refusal 503. */
  readonly isStopped: boolean;
  /** The devices in use. */
  devices(): readonly DeviceState[];
  /** Whether each general device hangs, or has failed its last line. Those are the devices that get a request to the root namespace. */
  isFailing(): boolean;
  /** Why no general device works, or undefined. It also works while the broker is stopped. */
  test(how: AuditTest): Promise<string | undefined>;
  /** Whether every device works, and gets this line within the call of `request`: no later line can overtake it then. */
  takesAtOnce(record: AuditRecord): boolean;
  /** Writes the request line to every device that wants it; throws when none of them took it (fail closed). */
  request(record: AuditRecord): Promise<void>;
  /** Likewise the response line. */
  response(record: AuditRecord): Promise<void>;
  /** Writes lines that a request worker has built. Rejects when they fail together. */
  writeRelayed(deviceUuid: string, lines: readonly string[]): Promise<Relayed>;
  /**
   * Keeps one line about a DR operation, or `what` it is else, on this node, outside of replicated devices; in the server's log when the
   * record takes none. Throws when that does not either: the operation must not run (R25).
   */
  localRecord(record: AuditRecord, what?: string): Promise<void>;
  /** Opens the devices that the audit table names. */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** These entries have changed. If devices or audited headers are among them, later lines wait until those are loaded. */
  changed(keys: readonly string[]): void;
  /** Reopens files (SIGHUP). */
  reload(): Promise<void>;
  /**
   * Opens a device that is not in the table yet and lets it take a test line. It is used once its row is committed.
   * Refusal 400 when the device does not work.
   */
  prepare(entry: AuditEntry): Promise<void>;
}
