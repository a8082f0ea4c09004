/** Prompts and error explanations for the MFA phase of a login. Pure. */
import type { MfaChoice, MfaRequirement } from '@holdfast/api/mfa';
import { ServerError } from '../../api/server-error.ts';

/** Explanations for the server's error messages, which are Vault's and are written for programs. */
const MEANINGS: readonly (readonly [RegExp, string])[] = [
  [/maximum TOTP validation attempts.* in (\d+)s/s, 'Too many wrong passcodes. Try again in $1 seconds.'],
  [/failed to validate TOTP passcode/, 'The passcode is wrong, has expired or was already used.'],
  [
    /MFA secret for method ID/,
    'You have no secret for this method. Set it up first, or ask an administrator.',
  ],
  [/^invalid request ID$/, 'This login has expired. Cancel, and log in again.'],
  [/^permission denied$/, 'Your entity was disabled or changed. Cancel, and log in again.'],
];

export function choiceName({ id, name }: MfaChoice): string {
  return name ?? `TOTP ${id.slice(0, 8)}`;
}

/** Returns, for each enforcement, the MFA method that the user picked, or else its first. */
export function chosenMethods(
  { mfa_constraints: constraints }: MfaRequirement,
  picked: Readonly<Record<string, string>>,
): ReadonlyMap<string, MfaChoice> {
  return new Map(
    Object.entries(constraints).flatMap(([name, { any }]) => {
      const method = any.find(({ id }) => id === picked[name]) ?? any[0];
      return method === undefined ? [] : [[name, method] as const];
    }),
  );
}

/** Adds a plain explanation to a known MFA error. Other errors are returned unchanged. */
export function plainRefusal(error: unknown): unknown {
  if (!(error instanceof ServerError)) return error;
  for (const [words, meaning] of MEANINGS) {
    const found = words.exec(error.message);
    if (found !== null) return error.withAdvice(meaning.replace('$1', found[1] ?? ''));
  }
  return error;
}
