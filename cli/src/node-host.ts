/** The real terminal, environment and home folder. */
import { homeFolder } from '@holdfast/server/process/home-folder';
import { type Host, NoInput, PromptInterrupted, type Sink, type Source, Unanswered } from './host.ts';
import { decoded } from './input/text-file.ts';

/** Longest line taken at a prompt, in characters: no key and no password comes near. */
const HIDDEN_LINE_MAX = 65_536;

const CTRL_C = '\u0003';
const CTRL_D = '\u0004';
const BACKSPACES: readonly string[] = ['\u0008', '\u007f'];

export function nodeHost(): Host {
  endWithReader();
  return {
    env: process.env,
    stdout: { write: (text) => void process.stdout.write(text), isTerminal: process.stdout.isTTY === true },
    stderr: { write: (text) => void process.stderr.write(text), isTerminal: process.stderr.isTTY === true },
    stdin: nodeStdin(),
    homeDirectory: homeFolder(process.env),
    caller: async () => (await import('./input/caller.ts')).callerOf(process.pid),
    openBrowser,
  };
}

/** A reader that has seen enough (`| head`) ends us quietly, with the code that shells give to SIGPIPE. */
function endWithReader(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') process.exit(141);
      throw error;
    });
  }
}

/** By the program that opens addresses on this system. It is not waited for: some run as long as the browser does. */
function openBrowser(address: string): Promise<void> {
  const [program, ...args] =
    process.platform === 'darwin'
      ? ['open']
      : process.platform === 'win32'
        ? ['rundll32', 'url.dll,FileProtocolHandler']
        : ['xdg-open'];
  return new Promise((resolve, reject) => {
    const { spawn } = process.getBuiltinModule('node:child_process');
    const child = spawn(program ?? '', [...args, address], { stdio: 'ignore', detached: true });
    child.once('error', reject);
    child.once('spawn', () => {
      child.unref();
      resolve();
    });
  });
}

function nodeStdin(): Source {
  const piped = pipedLines();
  return {
    // Node.js opens the stream at the first look, and most commands need none.
    get isTerminal() {
      return process.stdin.isTTY === true;
    },
    readAll: async () => {
      const chunks: Buffer[] = [];
      for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk));
      return decoded(Buffer.concat(chunks), 'the standard input');
    },
    readLine: (echo, firstKeyMs) => (process.stdin.isTTY === true ? rawLine(echo, firstKeyMs) : piped()),
  };
}

/** A line of the terminal in raw mode: the terminal itself echoes nothing, and Ctrl-C gives the terminal back as it was. */
function rawLine(echo: Sink | undefined, firstKeyMs: number | undefined): Promise<string> {
  // A value that was read up to Ctrl-D has ended the stream, but not the terminal.
  const input = process.stdin.readableEnded
    ? new (process.getBuiltinModule('node:tty').ReadStream)(0)
    : process.stdin;
  return new Promise((resolve, reject) => {
    let line = '';
    const giveUp = () => end(() => reject(new Unanswered('no key was pressed')));
    const timer = firstKeyMs === undefined ? undefined : setTimeout(giveUp, firstKeyMs);
    const end = (finish: () => void): void => {
      clearTimeout(timer);
      input.off('data', take);
      input.setRawMode(false);
      if (input === process.stdin) input.pause();
      else input.destroy();
      finish();
    };
    const take = (chunk: Buffer): void => {
      // An end of input from before the raw mode arrives as NUL, and is no key.
      for (const character of chunk.toString('utf8').replaceAll('\0', '')) {
        clearTimeout(timer);
        const finish = typed(character);
        if (finish !== undefined) {
          end(finish);
          return;
        }
      }
    };
    /** What ends the input, undefined while it goes on. */
    const typed = (character: string): (() => void) | undefined => {
      if (character === '\r' || character === '\n') return () => resolve(line);
      if (character === CTRL_C) return () => reject(new PromptInterrupted('interrupted'));
      if (character === CTRL_D && line === '') return () => reject(new NoInput('end of input'));
      if (BACKSPACES.includes(character)) {
        if (line !== '') echo?.write('\b \b');
        line = line.slice(0, -1);
      } else if (line.length < HIDDEN_LINE_MAX) {
        if (character >= ' ') echo?.write(character);
        line += character;
      }
      return undefined;
    };
    input.setRawMode(true);
    input.resume();
    input.on('data', take);
  });
}

/** Reads a pipe or file line by line, for prompts that are answered by a script. */
function pipedLines(): () => Promise<string> {
  let chunks: AsyncIterator<unknown> | undefined;
  let text = '';
  return async () => {
    process.stdin.ref?.();
    chunks ??= process.stdin[Symbol.asyncIterator]();
    while (!text.includes('\n') && text.length <= HIDDEN_LINE_MAX) {
      const next = await chunks.next();
      if (next.done === true) break;
      text += String(next.value);
    }
    if (text === '') throw new NoInput('inappropriate ioctl for device');
    const end = text.indexOf('\n');
    const line = end < 0 ? text : text.slice(0, end);
    text = end < 0 ? '' : text.slice(end + 1);
    // A pipe that stays open must not keep the program from ending.
    process.stdin.unref?.();
    return line.replace(/\r$/, '');
  };
}
