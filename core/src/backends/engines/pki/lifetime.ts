/** The validity period of a certificate. */

import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration, rfc3339 } from '../../../base/time.ts';
import type { CertificateTemplate } from '../../../base/x509/sign.ts';
import type { Context } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import type { Authority } from './authority.ts';
import { parseMoment } from './encoding.ts';
import type { CertificateFields } from './naming.ts';
import type { Role } from './role.ts';
import { warningsOf, wholeSeconds } from './settings.ts';

export type Lifetime = Pick<CertificateTemplate, 'notBefore' | 'notAfter'> & {
  readonly warnings: readonly string[];
};

export type MountTimes = Pick<Context, 'env' | 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>;

/** Vault uses this for a not_before_duration of 0. */
const BACKDATING_MS = 30_000;

/** How long a certificate from the copy of a drill is valid at most: enough for a check to use it. */
const IN_COPY_MS_MAX: number = 5 * 60_000;

/** The values of not_after_bound that are not timestamps. */
const NAMED_BOUNDS = ['permit', 'forbid', 'ttl-limited'];

export function checkEndBound({ not_after_bound: bound }: Role): void {
  if (NAMED_BOUNDS.includes(bound)) return;
  if (!/^\d/.test(bound)) throw badRequest(`not_after_bound must be ${NAMED_BOUNDS.join(', ')}, or a time`);
  parseMoment('not_after_bound', bound);
}

/** Returns the validity period for a request. Throws Refusal 400 if it exceeds the role's not_after_bound. */
export function lifetimeOf(mount: MountTimes, role: Role, requested: CertificateFields): Lifetime {
  const lifetime = requestedLifetime(mount, role, requested);
  const latest = latestEnd(mount, role, requested);
  if (lifetime.notAfter <= latest) return lifetime;
  throw badRequest(
    `not_after_bound is set to ${role.not_after_bound}. The certificate must end by ${rfc3339(latest)}`,
  );
}

/**
 * Returns the latest expiry that not_after_bound allows. The values "forbid" and "ttl-limited" restrict only a not_after that the
 * request chooses.
 */
function latestEnd(mount: MountTimes, role: Role, requested: CertificateFields): number {
  const bound = role.not_after_bound;
  if (!NAMED_BOUNDS.includes(bound)) return parseMoment('not_after_bound', bound);
  if (bound === 'permit' || role.not_after || !requested.not_after) return Number.POSITIVE_INFINITY;
  if (bound === 'forbid') throw badRequest('not_after_bound is set to forbid. not_after cannot be provided.');
  return requestedLifetime(mount, role, {}).notAfter;
}

/** Returns the requested lifetime. As in Vault, max_ttl limits a ttl but not a not_after. */
function requestedLifetime(
  mount: MountTimes,
  role: Role,
  { ttl = 0, not_after }: CertificateFields,
): Lifetime {
  const now = mount.env.clock.now();
  const notBefore = now - (role.not_before_duration || BACKDATING_MS);
  const end = role.not_after || not_after;
  checkDuration('ttl', ttl);
  if (end) {
    if (ttl > 0)
      throw badRequest(
        'Either ttl or not_after should be provided. Both should not be provided in the same request.',
      );
    const notAfter = parseMoment('not_after', end);
    if (notAfter < notBefore) throw badRequest(`notAfter before notBefore: not_after ${end} is in the past`);
    return {
      notBefore,
      notAfter,
      warnings: warningsOf(notAfter < now && `The certificate has already expired: not_after is ${end}`),
    };
  }
  const wanted = ttl || role.ttl || mount.defaultLeaseTtlMs;
  const longest = role.max_ttl || mount.maxLeaseTtlMs;
  return {
    notBefore,
    notAfter: 1000 * wholeSeconds(now + Math.min(wanted, longest)),
    warnings: warningsOf(
      wanted > longest &&
        `TTL "${goDuration(wanted)}" is longer than permitted maxTTL "${goDuration(longest)}", so maxTTL is being used`,
    ),
  };
}

/** Returns the expiry that the issuer allows. With `isLenient`, the behavior "err" truncates too. */
export function endWithin(
  env: Env,
  { issuer, certificate }: Authority,
  notAfter: number,
  isLenient: boolean,
): number {
  const behavior = issuer.settings.leaf_not_after_behavior;
  if (notAfter <= certificate.notAfter || behavior === 'permit') return notAfter;
  const cuts = behavior === 'truncate' || (behavior === 'err' && isLenient);
  if (cuts && certificate.notAfter > env.clock.now()) return certificate.notAfter;
  throw badRequest(
    `cannot satisfy request, as TTL would result in notAfter of ${rfc3339(notAfter)} that is beyond the expiration of the CA certificate at ${rfc3339(certificate.notAfter)}`,
  );
}

/**
 * Shortens the life of a certificate that the copy of a drill signs. The copy has the real keys, and the real cluster never learns
 * of the certificate, so it could neither list it nor revoke it by its serial number.
 */
export function endInCopy({ copiedAt, clock }: Env, notAfter: number): number {
  if (copiedAt === undefined) return notAfter;
  return Math.min(notAfter, 1000 * wholeSeconds(clock.now() + IN_COPY_MS_MAX));
}
