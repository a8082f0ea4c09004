/** The interface to which the request pipeline passes its audit entries. `audit/devices.ts` implements it. */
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
  /** The version of the mount's external plugin, while it runs on this node. */
  readonly running?: { readonly version: string; readonly sha256: string } | undefined;
  /** The operation that the policies were checked for: `create` if the entry did not exist yet. If absent, the request's own. */
  readonly operation?: Request['operation'] | 'create' | 'recover' | 'scan' | undefined;
  /** Whether the policies allowed the request; absent if it did not get that far. */
  readonly allowed?: boolean | undefined;
  /** The path as the policies saw it. */
  readonly asked?: AccessPath | undefined;
  /** Returns the client ID, as Vault counts clients. Called only when a line is written. */
  readonly clientId?: (() => string) | undefined;
  /** A cache shared by both lines of a request, so that the response line reuses what the request line has built. */
  readonly heads?: LineHead[];
  /** Only for the response line: what the client gets, with the envelope's fields by name. */
  readonly response?: Response | undefined;
  readonly envelope?: Readonly<Record<string, unknown>> | undefined;
  /** The token of a login or a renewal, even if the response was wrapped. */
  readonly granted?: AuthBlock | undefined;
  /** Why the request was refused, and the status of that response. */
  readonly errors?: readonly string[];
  readonly status?: number;
  /** The request line of this login waited until its credentials were accepted. */
  readonly isDeferred?: boolean;
};

/** Whether a policy has granted the request. Anybody can send the others, so their lines get less room. */
export function isAuthorized({ allowed, asked }: AuditRecord): boolean {
  return allowed === true && asked !== undefined;
}

/** The fields `auth` and `request` of a line, and the inputs that they were built from. */
export type LineHead = {
  readonly style: object;
  readonly record: AuditRecord;
  readonly now: number;
  readonly text: string;
};

/** A device counts as failing from an error until it accepts a line again. */
export type DeviceState = { readonly path: string; readonly isFailing: boolean };

/**
 * The result of relayed lines. False if the device is no longer in the table. A device that writes lines one by one gives a
 * result for each.
 */
export type Relayed = boolean | readonly LineResult[];
export type LineResult = 'written' | 'failed' | 'no-share-left';

/** How to test a device. `write` sends a test line. `retry` does so unless the device is in use and has accepted its last line. */
export type AuditTest = 'open' | 'retry' | 'write';

export type AuditSink = Pick<AuditBroker, 'request' | 'response' | 'refusal' | 'localRecord'>;

export interface AuditBroker {
  /** True before `start` and after `stop`. Then `request` and `response` reject with Refusal 503. */
  readonly isStopped: boolean;
  /** The devices in use. */
  devices(): readonly DeviceState[];
  /** Whether each general device hangs, or has failed its last line. Those are the devices that get a request to the root namespace. */
  isFailing(): boolean;
  /** Why no general device works, or undefined. It also works while the broker is stopped. */
  test(how: AuditTest): Promise<string | undefined>;
  /** Whether every device works, and gets this line synchronously within `request`, so that no later line can overtake it. */
  takesAtOnce(record: AuditRecord): boolean;
  /** Whether `refusal` would only count this request. */
  omitsRefusal(record: AuditRecord): boolean;
  /**
   * Writes the request line to every device that selects it. Throws if none of them accepted it (fail closed), and `OverShare` if
   * that is because the request's owner has used up its share.
   */
  request(record: AuditRecord): Promise<void>;
  /** Like `request`, for the response line. */
  response(record: AuditRecord): Promise<void>;
  /**
   * Writes the missing lines of a refused request. One that has no request line yet is only counted, if it is not authorized and
   * such refusals are over their budget, or if its owner has no share left.
   */
  refusal(record: AuditRecord, hasRequestLine: boolean): Promise<void>;
  /** Writes lines that a request worker has built. Rejects when they fail together. */
  writeRelayed(deviceUuid: string, lines: readonly string[]): Promise<Relayed>;
  /**
   * Writes one line about a DR operation (or the operation that `what` names) to this node's local audit log, which is not
   * replicated. If that fails, it falls back to the server's log. Throws if both fail: the operation must not run (R25).
   */
  localRecord(record: AuditRecord, what?: string): Promise<void>;
  /** Opens the devices that the audit table names. */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Reports changed storage keys. If they include the devices or audited headers, later lines wait until those are reloaded. */
  changed(keys: readonly string[]): void;
  /** Reopens files (SIGHUP). */
  reload(): Promise<void>;
  /**
   * Opens a device that is not in the table yet, and writes a test line to it. It is used once its row is committed. Refusal 400
   * if the device does not work.
   */
  prepare(entry: AuditEntry): Promise<void>;
}
