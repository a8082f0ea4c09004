/** Argument handling for npm scripts: `--help` prints the usage, and a mistake prints a message, never a stack trace. */
import { messageOf } from '@holdfast/api/values';

export type Command = {
  /** As in `npm run NAME`. */
  readonly name: string;
  readonly usage: string;
};

/** Ends the process with the status that shells expect of a wrong argument. */
export function wrongArgument({ name }: Command, text: string): never {
  console.error(`${name}: ${text}`);
  process.exit(2);
}

/** Returns the result of `parse`. Exits instead if the arguments ask for help or are unknown. */
export function argumentsOf<Parsed>(command: Command, parse: () => Parsed): Parsed {
  if (process.argv.slice(2).includes('--help')) {
    console.log(command.usage);
    process.exit(0);
  }
  try {
    return parse();
  } catch (error) {
    const [mistake] = messageOf(error).split('. ');
    return wrongArgument(command, `${mistake}\n\n${command.usage}`);
  }
}

/** Parses a whole number. Set `least` to 1 where 0 would run nothing and appear to pass. */
export function wholeNumber(command: Command, option: string, text: string, least = 0): number {
  if (!/^\d{1,15}$/.test(text) || Number(text) < least)
    wrongArgument(command, `--${option} is a whole number from ${least} on, not ${text}`);
  return Number(text);
}
