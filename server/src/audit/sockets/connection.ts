/** One connection to a collector of audit lines. */
export interface Connection {
  /** Whether the connection has ended permanently. A slow collector or an oversized line does not end it. */
  readonly isBroken: boolean;
  /** Sends `line` and a line break. Resolves when the operating system has them. */
  write(line: string): Promise<void>;
  /**
   * For a stream, which may still buffer part of a line: accepts no more lines, and closes once the collector has read
   * everything.
   */
  retire?(): void;
  close(): void;
}

export type Connect = () => Promise<Connection>;
