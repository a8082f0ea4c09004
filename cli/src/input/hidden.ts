/** Interactive prompts. Keys and passwords are read without echo. */
import { Failure } from '../failure.ts';
import { type Host, NoInput, PromptInterrupted } from '../host.ts';
import { wrap } from '../output/wrap.ts';

export type Prompt = {
  readonly text: string;
  /** The stream that the prompt is written to. Vault uses either, depending on the command. */
  readonly to: 'stdout' | 'stderr';
} & (
  | {
      /** Names the value in an error message, such as "the unseal key". */
      readonly what: string;
      /** How the value can be given without a terminal. */
      readonly instead: string;
    }
  | {
      /** The end of the input is an empty answer. */
      readonly optional: true;
    }
);

const BLANK_LINES_MAX = 100;
const TYPED_AHEAD =
  'Nothing has changed, because input arrived before the question. Run the command again and wait for the prompt, or add -yes.';

/** Prompts without echo, and returns the trimmed answer. Throws Failure 1 when there is none, or when the user pressed Ctrl-C. */
export function askHidden(host: Host, prompt: Prompt): Promise<string> {
  return promptForLine(host, prompt, false);
}

/**
 * Prompts with echo for the answer to a confirmation; '' at the end of the input. Throws Failure 1 if a line is already waiting at
 * the terminal, because its sender has not seen the question.
 */
export async function askForAnswer(host: Host, text: string): Promise<string> {
  if (host.stdin.isTerminal && (await host.hasTypeAhead())) throw new Failure(1, TYPED_AHEAD);
  return promptForLine(host, { text, to: 'stderr', optional: true }, true);
}

/**
 * Prompts for a key share. Returns '' at the end of the input, or when the user enters nothing. Blank lines of a pipe are
 * skipped.
 */
export function askKeyShare(host: Host, text: string): Promise<string> {
  return promptForLine(
    host,
    { text, to: 'stderr', optional: true },
    false,
    host.stdin.isTerminal ? 0 : BLANK_LINES_MAX,
  );
}

/** Like `askKeyShare`, for a command that needs the share. Throws Failure 1 with `tooFew` at the end of the input. */
export async function requireKeyShare(host: Host, text: string, tooFew: string): Promise<string> {
  const key = await promptForLine(host, { text, to: 'stderr', optional: true }, false, BLANK_LINES_MAX);
  if (key === '') throw new Failure(1, wrap(tooFew));
  return key;
}

async function promptForLine(host: Host, prompt: Prompt, isShown: boolean, blanksMax = 0): Promise<string> {
  const sink = host[prompt.to];
  try {
    for (let blanks = 0; ; blanks++) {
      // Enter raw mode before the prompt shows, or the terminal would echo a quick answer, and turn Ctrl-C into a signal.
      const reading = host.stdin.readLine(isShown ? sink : undefined);
      if (blanks === 0) sink.write(prompt.text);
      const line = (await reading).trim();
      if (line !== '' || blanks === blanksMax) return line;
    }
  } catch (error) {
    if (error instanceof PromptInterrupted) throw new Failure(1, 'user canceled');
    if (!(error instanceof NoInput)) throw error;
    if ('optional' in prompt) return '';
    const advice = `An error occurred attempting to ask for ${prompt.what}. The raw error message is shown below, but usually this is because you attempted to pipe a value into the command or you are executing outside of a terminal (tty). ${prompt.instead} The raw error was: ${error.message}`;
    throw new Failure(1, wrap(advice));
  } finally {
    sink.write('\n');
  }
}
