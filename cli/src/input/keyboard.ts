/** Standard input when it is a terminal. A shell or a script reads the same terminal next, so input that is not meant for us must stay there. */
import type { OnReadOpts } from 'node:net';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { ReadStream } from 'node:tty';
import { NoInput, PromptInterrupted, type Sink } from '../host.ts';

/** Longest line taken at a prompt, in characters: no key and no password comes near. */
export const LINE_MAX = 65_536;
/** Over SSH, a script's input arrives a moment after its command. */
const ARRIVAL_MS = 20;

const CTRL_C = '\u0003';
/** Ctrl-D, which arrives as NUL if it was pressed before the raw mode began. */
const ENDS_OF_INPUT: readonly string[] = ['\u0004', '\0'];
const BACKSPACES: readonly string[] = ['\u0008', '\u007f'];

/**
 * Whether a line is waiting, without reading it. Node.js has no poll(2). But libuv reports ENOBUFS, and reads nothing, when a
 * stream with an empty buffer becomes readable.
 */
export async function hasTypeAhead(): Promise<boolean> {
  const input = opened({ buffer: new Uint8Array(0), callback: () => false });
  let hasInput = false;
  input.on('error', () => {
    hasInput = true;
  });
  input.resume();
  await sleep(ARRIVAL_MS);
  // On a busy host the timer may fire before the first poll.
  await setImmediate();
  input.destroy();
  return hasInput;
}

/**
 * Reads one line from the terminal in raw mode, and restores the mode afterwards, also after Ctrl-C. Typed characters are shown
 * only if `echo` is given.
 */
export function rawLine(echo: Sink | undefined): Promise<string> {
  return new Promise((resolve, reject) => {
    const decoder = new TextDecoder();
    let line = '';
    const end = (finish: () => void): void => {
      if (!input.destroyed) input.setRawMode(false);
      input.destroy();
      finish();
    };
    const take = (bytes: Uint8Array): void => {
      for (const character of decoder.decode(bytes, { stream: true })) {
        const finish = typed(character);
        if (finish !== undefined) {
          end(finish);
          return;
        }
      }
      // One read for each poll, because the terminal of another user cannot be made non-blocking.
      void setImmediate().then(() => input.destroyed || input.resume());
    };
    /** Handles one character. Returns the action that ends the input, or undefined while it continues. */
    const typed = (character: string): (() => void) | undefined => {
      if (character === '\r' || character === '\n') return () => resolve(line);
      if (character === CTRL_C) return () => reject(new PromptInterrupted('interrupted'));
      if (ENDS_OF_INPUT.includes(character) && line === '') return () => reject(new NoInput('end of input'));
      if (BACKSPACES.includes(character)) {
        if (line !== '') echo?.write('\b \b');
        line = line.slice(0, -1);
      } else if (line.length < LINE_MAX) {
        if (character >= ' ') echo?.write(character);
        line += character;
      }
      return undefined;
    };
    // An answer with echo is read byte by byte, up to its newline. A hidden one is read in bulk, because text that is pasted
    // after it may be secret too, and must not reach the shell.
    const input = opened({
      buffer: new Uint8Array(echo === undefined ? LINE_MAX : 1),
      callback: (length, buffer) => {
        take(buffer.subarray(0, length));
        return false;
      },
    });
    for (const event of ['end', 'error'])
      input.on(event, () => end(() => reject(new NoInput('end of input'))));
    input.setRawMode(true);
    input.resume();
  });
}

/** Opens a separate stream, because `process.stdin` reads ahead, and ends permanently at a Ctrl-D. */
function opened(onread?: OnReadOpts): ReadStream {
  return new (process.getBuiltinModule('node:tty').ReadStream)(0, onread && { onread });
}
