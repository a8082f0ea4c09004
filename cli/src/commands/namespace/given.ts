/** Argument parsing for the namespace commands. */
import { atMostOne, exactly } from '../../arguments.ts';
import { sanitizePath } from '../../client/address.ts';
import { Failure } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';

export const metadataFlag = flags({
  'custom-metadata': {
    kind: 'map',
    usage: 'Custom metadata as key=value, such as the owner; may be given several times.',
  },
});

/** Returns the namespace name, the only argument. Throws Failure 1. */
export function childName(args: readonly string[]): string {
  return checked(exactly(1, args));
}

/** The optional argument; '' stands for the current namespace. Throws Failure 1. */
export function descendantPath(args: readonly string[]): string {
  const path = atMostOne(args, '0 or 1');
  // An unset shell variable must not lock the parent.
  return args.length === 0 ? '' : checked(path);
}

/** Rejects dot segments, which a URL would resolve to another endpoint. */
function checked(given: string): string {
  const path = sanitizePath(given);
  if (path.split('/').some((name) => ['', '.', '..'].includes(name)))
    throw new Failure(1, `Invalid namespace name: ${JSON.stringify(given)}`);
  return path;
}
