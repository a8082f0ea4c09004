/**
 * Guards stored secrets against a change of address. A write that changes an address keeps the stored secret, which its author
 * may not know and cannot read, but would receive at that address. So the write must bring the secret again. Nobody knows a
 * rotated password, so a caller with `sudo` on the path may keep it; the response and the server's log then name the address.
 */
import { withoutTrailingSlashes } from '@holdfast/api/text';
import type { Env } from '../../base/env.ts';
import { redactedUrl } from '../../base/outside.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { Context } from './context.ts';
import { hasSudo } from './sudo.ts';

export type Destination = {
  readonly address: string;
  /** What to display in place of an address that may hold credentials. */
  readonly shown?: string;
  /** `optional` includes no TLS at all. */
  readonly tls: 'optional' | 'unverified' | 'verified';
  /** The settings that decide which certificates pass: CAs and the server name. */
  readonly trust?: readonly (string | undefined)[];
};

/** A secret that a write has not replaced. */
export type KeptSecret = {
  /** Such as "the stored bindpass". */
  readonly name: string;
  /** What the write must give to replace it. Absent if no field of the write can. */
  readonly field?: string;
};

export type AddressChange = {
  readonly secrets: readonly (KeptSecret | false)[];
  readonly before: readonly Destination[];
  readonly after: readonly Destination[];
};

type Call = Pick<Context, 'request' | 'caller' | 'isConversion'>;

/** Returns the warning for a change, if it needs one. */
export function newAddressWarnings(change: AddressChange): readonly string[] {
  const use = newUseOf(change);
  return use === undefined ? [] : [`This write makes the server use ${use}.`];
}

/** Throws Refusal 400 unless the caller may make the change. A conversion stores what its source has accepted. */
export function admitAddress(call: Call, change: AddressChange): void {
  const use = newUseOf(change);
  if (use === undefined || call.isConversion || hasSudo(call)) return;
  const fields = change.secrets.flatMap((secret) => (secret ? [secret.field] : []));
  const remedy = fields.includes(undefined)
    ? 'Use'
    : `Give ${fields.join(' and ')} in the same write, or use`;
  throw badRequest(
    `this write would make the server use ${use}. ${remedy} a token with "sudo" on ${call.request.path}`,
  );
}

/**
 * The destinations of HTTP endpoints, where https is the default. An empty URL means the service's default endpoint, and is
 * omitted.
 */
export function httpDestinations(urls: readonly string[], ca = ''): readonly Destination[] {
  return urls.filter(Boolean).map((url) => ({
    shown: redactedUrl(url.trim()),
    address: withoutTrailingSlashes(url.trim()).toLowerCase(),
    tls: /^\s*http:/i.test(url) ? 'optional' : 'verified',
    trust: [ca],
  }));
}

/** Admits a write that only stores the address. Returns its warnings, and logs them after the commit. */
export function announceAddress(
  call: Call & Pick<Context, 'env' | 'view'>,
  change: AddressChange,
): readonly string[] {
  const { env, view, request } = call;
  admitAddress(call, change);
  const warnings = newAddressWarnings(change);
  if (warnings.length > 0) view.afterCommit(() => logWarnings(env, request.path, warnings));
  return warnings;
}

/**
 * Logs the warnings and runs `attempt`, for a write to `path` that tests the address first. The secret has been sent even if
 * `attempt` fails.
 */
export async function tryAddress<T>(
  env: Pick<Env, 'log'>,
  path: string,
  warnings: readonly string[],
  attempt: () => Promise<T>,
): Promise<T> {
  logWarnings(env, path, warnings);
  return attempt().catch((error: unknown) => {
    if (!(error instanceof Refusal) || warnings.length === 0) throw error;
    // Clients show only the errors of a failed request.
    throw new Refusal(error.status, [...error.errors, ...warnings]);
  });
}

/**
 * Names the kept secrets and their new addresses, if there are both. A known address counts as new when it loses TLS or its
 * verification, or is verified against other CAs or another name.
 */
function newUseOf({ secrets, before, after }: AddressChange): string | undefined {
  const kept = secrets.flatMap((secret) => (secret ? [secret.name] : [])).join(' and ');
  const added = after.flatMap((destination) => {
    const { address, shown = address, tls } = destination;
    const known = before.filter((old) => old.address === address);
    if (known.length === 0) return [shown];
    if (known.some((old) => old.tls === 'optional' || (old.tls === 'unverified' && tls !== 'optional')))
      return [];
    if (tls !== 'verified') return [`${shown} without verified TLS`];
    return known.some((old) => trustOf(old) === trustOf(destination))
      ? []
      : [`${shown} with another CA or server name`];
  });
  if (kept === '' || added.length === 0) return undefined;
  return `${kept} at a new address: ${[...new Set(added)].join(', ')}`;
}

function trustOf({ trust = [] }: Destination): string {
  return trust.join().replace(/\s/g, '');
}

function logWarnings({ log }: Pick<Env, 'log'>, path: string, warnings: readonly string[]): void {
  for (const warning of warnings)
    log.named('core').write('warn', 'a stored secret is used at a new address', { path, warning });
}
