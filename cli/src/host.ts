/** A command's interface to the machine that it runs on. Tests supply a fake. */
import type { Environment } from './environment.ts';

export type Sink = {
  write(text: string): void;
  readonly isTerminal: boolean;
};

export type Source = {
  readonly isTerminal: boolean;
  /** Reads to the end of the stream. Throws BinaryInput when it is not text. */
  readAll(): Promise<string>;
  /**
   * One line. A terminal shows what is typed only through `echo`. Reads a line of the stream when it is no terminal. Throws PromptInterrupted
   * after Ctrl-C, and NoInput when the stream has ended.
   */
  readLine(echo?: Sink): Promise<string>;
};

export type Host = {
  readonly env: Environment;
  readonly stdout: Sink;
  readonly stderr: Sink;
  readonly stdin: Source;
  readonly homeDirectory: string;
  /** Whether a line, or the end of the input, is waiting at the terminal on stdin. It stays unread. */
  hasTypeAhead(): Promise<boolean>;
  /** Opens an address in the person's browser. Throws Error when there is none. */
  openBrowser(address: string): Promise<void>;
};

export class PromptInterrupted extends Error {}

export class NoInput extends Error {}
