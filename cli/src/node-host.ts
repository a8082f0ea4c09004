/** The real terminal, environment and home folder. */
import { homeFolder } from '@holdfast/server/process/home-folder';
import { type Host, NoInput, type Source } from './host.ts';
import { hasTypeAhead, LINE_MAX, rawLine } from './input/keyboard.ts';
import { decoded } from './input/text-file.ts';

export function nodeHost(): Host {
  exitOnBrokenPipe();
  return {
    env: process.env,
    stdout: { write: (text) => void process.stdout.write(text), isTerminal: process.stdout.isTTY === true },
    stderr: { write: (text) => void process.stderr.write(text), isTerminal: process.stderr.isTTY === true },
    stdin: nodeStdin(),
    homeDirectory: homeFolder(process.env),
    hasTypeAhead,
    openBrowser,
  };
}

/** Exits quietly when the reader of our output has closed it (`| head`), with the code that shells use for SIGPIPE. */
function exitOnBrokenPipe(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') process.exit(141);
      throw error;
    });
  }
}

/** Opens a URL with the system's opener. It is not awaited, because some openers run as long as the browser does. */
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
    // Node.js opens the stream on first access, and most commands do not need it.
    get isTerminal() {
      return process.stdin.isTTY === true;
    },
    readAll: async () => {
      const chunks: Buffer[] = [];
      for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk));
      return decoded(Buffer.concat(chunks), 'the standard input');
    },
    readLine: (echo) => (process.stdin.isTTY === true ? rawLine(echo) : piped()),
  };
}

/** Reads a pipe or file line by line, for prompts that are answered by a script. */
function pipedLines(): () => Promise<string> {
  let chunks: AsyncIterator<unknown> | undefined;
  let text = '';
  return async () => {
    process.stdin.ref?.();
    chunks ??= process.stdin[Symbol.asyncIterator]();
    while (!text.includes('\n') && text.length <= LINE_MAX) {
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
