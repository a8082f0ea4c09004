/** The interface of an audit device. `server/src/audit` has the implementations. */
import { Fault } from '../../base/refusal.ts';

/** From this length a line counts as long. A block of lines is shorter. */
export const LONG_LINE_MIN: number = 64 * 1024;

export interface AuditDevice {
  /** The resolved destination of the lines, however it was configured. Undefined if they are discarded. */
  readonly place?: string | undefined;
  /** Whether `write` also accepts several lines, separated by line breaks. */
  readonly takesBlocks?: boolean;
  /** Present while space is scarce. It is asked before each line, and says whether the line's owner may still write. */
  readonly shares?: { admits(line: string): boolean } | undefined;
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

/** The device works, and the owner of a line has used up its share of the device's space. */
export class NoShareLeft extends Fault {}
