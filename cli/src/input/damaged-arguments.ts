/**
 * Detects arguments that were not valid UTF-8. Node.js decodes them before the program starts, and substitutes U+FFFD for invalid
 * bytes. Storing such a value would be irreversible.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

const REPLACEMENT = '\uFFFD';

/** Returns the error message, or undefined when all arguments are intact. It never quotes an argument. */
export function damageIn(args: readonly string[], commandLine = ownCommandLine): string | undefined {
  const raw = commandLine()?.slice(-args.length);
  const at = args.findIndex((arg, index) => {
    const bytes = raw?.[index];
    return arg.includes(REPLACEMENT) && (bytes === undefined || !isUtf8(bytes));
  });
  if (at < 0) return undefined;
  return `argument ${at + 1} is not UTF-8 text. Type it in a terminal that uses UTF-8; encode binary content as base64 first`;
}

/** The arguments of this process as bytes; undefined where the system does not show them. */
function ownCommandLine(): readonly Uint8Array[] | undefined {
  try {
    const bytes = readFileSync('/proc/self/cmdline');
    const args: Uint8Array[] = [];
    for (let start = 0, end = bytes.indexOf(0); end >= 0; start = end + 1, end = bytes.indexOf(0, start)) {
      args.push(bytes.subarray(start, end));
    }
    return args;
  } catch {
    return undefined;
  }
}
