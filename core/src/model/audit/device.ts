/** A place where audit lines go. `server/src/audit` has the real ones. */
import { Fault } from '../../base/refusal.ts';

export interface AuditDevice {
  /** Where the lines end up, however the device was told of it; undefined when that is nowhere. */
  readonly place?: string | undefined;
  /** `write` also takes several lines with line breaks between them. */
  readonly takesBlocks?: boolean;
  /** Takes one line (without its line break). Resolves when the operating system has it; rejects otherwise. */
  write(line: string): Promise<void>;
  /** Rejects if its disk is full. It writes nothing. */
  checkRoom?(): Promise<void>;
  /** Closes and opens again, so that log rotation can move a file away. */
  reopen(): Promise<void>;
  close(): Promise<void>;
}

/** Opens a device of `type` with the options of the audit table. Rejects with a text that may be shown. */
export type OpenDevice = (type: string, options: Readonly<Record<string, string>>) => Promise<AuditDevice>;

/**
 * The options are right, and the collector that they name does not accept a connection now. A device that throws it has ended:
 * the broker closes it, and opens another one later.
 */
export class Unreachable extends Fault {}

/** The device works, and too many lines are waiting for it. */
export class Congested extends Fault {}
