/** One connection to a collector of audit lines. */
export interface Connection {
  /** It has ended for good. A collector that is only slow, or a line that is too long, does not end it. */
  readonly isBroken: boolean;
  /** Sends `line` and a line break. Resolves when the operating system has them. */
  write(line: string): Promise<void>;
  /** Of a stream, which may hold the rest of a line: takes no more, and ends when the collector has read all. */
  retire?(): void;
  close(): void;
}

export type Connect = () => Promise<Connection>;
