/** The interface of an audit device. `server/src/audit` has the implementations. */
import { Fault } from '../../base/refusal.ts';

export interface AuditDevice {
  /** The resolved destination of the lines, however it was configured. Undefined if they are discarded. */
  readonly place?: string | undefined;
  /** Whether `write` also accepts several lines, separated by line breaks. */
  readonly takesBlocks?: boolean;
  /** Writes one line (given without its line break). Resolves when the operating system has it; rejects otherwise. */
  write(line: string): Promise<void>;
  /** Rejects if its disk is full. It writes nothing. */
  checkFreeSpace?(): Promise<void>;
  /** Closes and opens again, so that log rotation can move a file away. */
  reopen(): Promise<void>;
  close(): Promise<void>;
}

/** Opens a device of `type` with the options of the audit table. Rejects with a message that is safe to show. */
export type OpenDevice = (type: string, options: Readonly<Record<string, string>>) => Promise<AuditDevice>;

/**
 * The options are valid, but the collector that they name does not accept a connection now. A device that throws this is
 * finished: the broker closes it, and opens a new one later.
 */
export class Unreachable extends Fault {}

/** The device works, and too many lines are waiting for it. */
export class Congested extends Fault {}
