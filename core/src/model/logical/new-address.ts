/**
 * Warns when a stored secret is sent to a new address. A write that changes an address keeps the stored secret, which its author
 * may not know and cannot read. That is allowed, as in Vault, but never silent: the response and the server's log name the
 * address.
 */
import { withoutTrailingSlashes } from '@holdfast/api/text';
import type { Env } from '../../base/env.ts';
import { redactedUrl } from '../../base/outside.ts';
import { Refusal } from '../../base/refusal.ts';
import type { Context } from './context.ts';

export type Destination = {
  readonly address: string;
  /** What to display in place of an address that may hold credentials. */
  readonly shown?: string;
  /** `optional` includes no TLS at all. */
  readonly tls: 'optional' | 'unverified' | 'verified';
  /** The settings that decide which certificates pass: CAs and the server name. */
  readonly trust?: readonly (string | undefined)[];
};

export type AddressChange = {
  /** The secrets that the write has not replaced, such as "the stored bindpass". */
  readonly secrets: readonly (string | false)[];
  readonly before: readonly Destination[];
  readonly after: readonly Destination[];
};

/**
 * Returns the warning for a change, if it needs one. A known address counts as new when it loses TLS or its verification, or is
 * verified against other CAs or another name.
 */
export function newAddressWarnings({ secrets, before, after }: AddressChange): readonly string[] {
  const kept = secrets.filter(Boolean).join(' and ');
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
  if (kept === '' || added.length === 0) return [];
  return [`This write makes the server use ${kept} at a new address: ${[...new Set(added)].join(', ')}.`];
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

/** Returns the warnings of a write that only stores the address, and logs them after the commit. */
export function announceAddress(
  { env, view, request }: Pick<Context, 'env' | 'view' | 'request'>,
  change: AddressChange,
): readonly string[] {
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

function trustOf({ trust = [] }: Destination): string {
  return trust.join().replace(/\s/g, '');
}

function logWarnings({ log }: Pick<Env, 'log'>, path: string, warnings: readonly string[]): void {
  for (const warning of warnings)
    log.named('core').write('warn', 'a stored secret is used at a new address', { path, warning });
}
