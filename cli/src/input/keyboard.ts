/** Standard input when it is a terminal. A shell or a script reads the same terminal next, so input that is not meant for us must stay there. */
import type { OnReadOpts } from 'node:net';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { ReadStream } from 'node:tty';
import { NoInput, PromptInterrupted, type Sink, Unanswered } from '../host.ts';

/** Longest line taken at a prompt, in characters: no key and no password comes near. */
export const LINE_MAX = 65_536;
/** Longest pause within the answer to a question that has a time limit. */
const NEXT_KEY_MS_MAX = 600_000;
/** Over SSH, a script's input arrives a moment after its command. */
const ARRIVAL_MS = 20;

const CTRL_C = '\u0003';
const CTRL_D = '\u0004';
const BACKSPACES: readonly string[] = ['\u0008', '\u007f'];

/** Whether input is waiting, without reading it. A line that lacks its newline counts only with `isPartial`. */
export async function hasWaitingInput({ isPartial }: { readonly isPartial: boolean }): Promise<boolean> {
  // Test in line mode first, because a switch to raw mode would join waiting lines into one.
  if (await isReadable()) return true;
  if (!isPartial) return false;
  const raw = opened().setRawMode(true);
  const isWaiting = await isReadable();
  raw.setRawMode(false).destroy();
  return isWaiting;
}

/**
 * Reads one line from the terminal in raw mode, and restores the mode afterwards, also after Ctrl-C. Typed characters are shown
 * only if `echo` is given. With `firstKeyMs`, it rejects with Unanswered if no key is pressed in that time.
 */
export function rawLine(echo: Sink | undefined, firstKeyMs: number | undefined): Promise<string> {
  return new Promise((resolve, reject) => {
    const decoder = new TextDecoder();
    let line = '';
    let timer: NodeJS.Timeout | undefined;
    const failAfter = (ms: number, error: Error): void => {
      clearTimeout(timer);
      if (firstKeyMs !== undefined) timer = setTimeout(() => end(() => reject(error)), ms);
    };
    const end = (finish: () => void): void => {
      clearTimeout(timer);
      if (!input.destroyed) input.setRawMode(false);
      input.destroy();
      finish();
    };
    const take = (bytes: Uint8Array): void => {
      // An end of input from before the raw mode arrives as NUL, and is no key.
      for (const character of decoder.decode(bytes, { stream: true }).replaceAll('\0', '')) {
        failAfter(NEXT_KEY_MS_MAX, new NoInput('the answer was not finished'));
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
      if (character === CTRL_D && line === '') return () => reject(new NoInput('end of input'));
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
    failAfter(firstKeyMs ?? 0, new Unanswered('no key was pressed'));
  });
}

/** Node.js has no poll(2). But libuv reports ENOBUFS, and reads nothing, when a stream with an empty buffer becomes readable. */
async function isReadable(): Promise<boolean> {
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

/** Opens a separate stream, because `process.stdin` reads ahead, and ends permanently at a Ctrl-D. */
function opened(onread?: OnReadOpts): ReadStream {
  return new (process.getBuiltinModule('node:tty').ReadStream)(0, onread && { onread });
}
