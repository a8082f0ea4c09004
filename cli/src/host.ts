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
   * after Ctrl-C, and NoInput when the stream has ended. A terminal throws Unanswered if no key is pressed within `firstKeyMs`.
   */
  readLine(echo?: Sink, firstKeyMs?: number): Promise<string>;
};

export type Caller = 'person' | 'script' | 'unknown';

export type Host = {
  readonly env: Environment;
  readonly stdout: Sink;
  readonly stderr: Sink;
  readonly stdin: Source;
  readonly homeDirectory: string;
  /** Who runs the command, given that all three streams are terminals. Input that is already waiting means a script. */
  caller(): Promise<Caller>;
  /**
   * Whether the terminal seems to be shown in a window. False if a program, such as expect, holds its other end. True does not
   * guarantee that a person is present.
   */
  hasScreen(): Promise<boolean>;
  /** Opens an address in the person's browser. Throws Error when there is none. */
  openBrowser(address: string): Promise<void>;
};

export class PromptInterrupted extends Error {}

/** No key was pressed at a prompt within its time limit. */
export class Unanswered extends Error {}

export class NoInput extends Error {}
