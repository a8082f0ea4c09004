/** An error in a text that a user entered. The message names the lines too, and never quotes them. */
export class LineError extends Error {
  /** Line numbers, starting at 1. */
  readonly lines: readonly number[];

  constructor(lines: readonly number[], message: string) {
    super(message);
    this.lines = lines;
  }
}
