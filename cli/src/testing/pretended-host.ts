/** A fake terminal, environment and home folder. */
import { type Host, NoInput, type Sink } from '../host.ts';

export type PretendedHost = Host & {
  readonly out: () => string;
  readonly err: () => string;
};

export type Pretence = {
  readonly env?: Readonly<Record<string, string>>;
  readonly homeDirectory?: string;
  /** The content of the pipe on stdin. */
  readonly stdin?: string;
  /** What a person types at hidden prompts, one line each; there is a terminal on stdin then. */
  readonly typed?: string;
  /** `typed` was entered before any prompt. */
  readonly isTypedAhead?: true;
  /** stdout is a terminal. */
  readonly person?: boolean;
  /** Called when the command opens a URL. If absent, the host has no browser. */
  readonly browser?: (address: string) => void;
};

export function pretendedHost(pretence: Pretence): PretendedHost {
  const lines = (pretence.typed ?? pretence.stdin)?.split('\n') ?? [];
  const stdout = recorder(pretence.person ?? false);
  const stderr = recorder(pretence.person ?? false);
  return {
    env: pretence.env ?? {},
    homeDirectory: pretence.homeDirectory ?? '/nonexistent',
    stdout,
    stderr,
    stdin: {
      isTerminal: pretence.typed !== undefined,
      readAll: async () => pretence.stdin ?? '',
      readLine: async (echo) => {
        // The answer comes after the prompt, which is written once reading has begun.
        const line = await Promise.resolve(lines.shift());
        if (line === undefined) throw new NoInput('inappropriate ioctl for device');
        if (pretence.typed !== undefined) echo?.write(line);
        return line;
      },
    },
    hasTypeAhead: async () => pretence.isTypedAhead ?? false,
    openBrowser: async (address) => {
      if (pretence.browser === undefined) throw new Error('no browser');
      pretence.browser(address);
    },
    out: stdout.text,
    err: stderr.text,
  };
}

function recorder(isTerminal: boolean): Sink & { readonly text: () => string } {
  let all = '';
  return {
    isTerminal,
    write: (text) => {
      all += text;
    },
    text: () => all,
  };
}
