/** auth/<mount>/certs and auth/<mount>/certs/{name}. */
import { certCertificate, certCertificates } from '@holdfast/api/endpoints/cert';
import { badRequest } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { allowsClients } from '../../../base/x509/chain.ts';
import { type Context, deleting, type Route, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { shownTokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import type { TokenParameters } from '../token-parameters.ts';
import {
  certificatesIn,
  getRole,
  hasDamagedCertificate,
  putRole,
  ROLE_FIELDS,
  ROLES,
  type Role,
} from './role.ts';

type Call = Context<typeof certCertificate>;
type Given = Call['fields'];

export const roleRoutes: readonly Route[] = [
  route(certCertificates, { list: lowerCaseNamesIn(ROLES) }),
  route(certCertificate, { read, update, delete: deleting(({ fields }) => ROLES + roleName(fields.name)) }),
];

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  if (role === undefined) return {};
  return { data: { ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) } };
}

async function update({ view, fields, defaultLeaseTtlMs, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const role = roleOf(name, await getRole(view, name), fields);
  putRole(view, name, role);
  const warnings = ttlWarnings(role.token, defaultLeaseTtlMs, maxLeaseTtlMs);
  return warnedWith200(warnings);
}

/** Returns `before` updated with the given fields. Throws Refusal 400 with Vault's message for invalid values. */
function roleOf(name: string, before: Role | undefined, given: Given): Role {
  // The oldest field name applies if neither newer one is given.
  const isOldest = given.lease !== undefined && given.token_ttl === undefined;
  const ttl = given.ttl ?? (isOldest ? (given.lease ?? 0) * 1000 : undefined);
  // Policies are stored and shown as they were written; tokens get them in lower case.
  const policies = given.token_policies ?? given.policies ?? before?.token.policies ?? [];
  const { token, oldNames } = tokenSettingsAfter(before, { ...given, ttl });
  const own = withGiven(ROLE_FIELDS, before, { fields: given });
  const role: Role = {
    ...own,
    displayName: own.displayName || name,
    token: { ...token, policies },
    oldNames,
  };
  check(role);
  for (const field of ['certificate', 'ocsp_ca_certificates'] as const) {
    if (hasDamagedCertificate(given[field] ?? '')) {
      throw badRequest(`failed to parse certificate: a PEM block of "${field}" is damaged`);
    }
  }
  return role;
}

function check({ certificate, requiredExtensions, ocsp }: Role): void {
  checkDuration('ocsp_this_update_max_age', ocsp.ageMsMax);
  if (ocsp.retriesMax < 0) throw badRequest('ocsp_max_retries can not be a negative number');
  const unclear = requiredExtensions?.find((one) => !/^(?:hex:)?\d+(?:\.\d+)+:/.test(one));
  if (unclear !== undefined) {
    throw badRequest(`required_extensions has to be OID:TEXT or hex:OID:DIGITS, not "${unclear}"`);
  }
  const [first] = certificatesIn(certificate);
  if (first === undefined) throw badRequest('failed to parse certificate');
  if (!first.isAuthority && !allowsClients(first)) {
    throw badRequest('nonCA certificates should have TLS client authentication set as an extended key usage');
  }
}

/** Returns Vault's warnings for TTLs that exceed the mount's limits. */
function ttlWarnings(token: TokenParameters, defaultMs: number, maxMs: number): readonly string[] {
  const warnings: string[] = [];
  const warn = (what: string, ms: number, limitMs: number, limit: string) => {
    if (ms > limitMs) {
      warnings.push(
        `Given ${what} of ${seconds(ms)} seconds is greater than ${limit} of ${seconds(limitMs)} seconds`,
      );
    }
  };
  warn('ttl', token.ttlMs, defaultMs, 'current mount/system default');
  warn('max_ttl', token.maxTtlMs, maxMs, 'current mount/system default');
  warn('period', token.periodMs, maxMs, "the backend's maximum TTL");
  return warnings;
}
