/** Health checks of roles, policies and the upkeep of a mount. Names and defaults are Vault's. */
import { parseDuration } from '../../flags/duration.ts';
import { numberOf, type TreeMap, textOf, textsOf } from '../../output/tree.ts';
import { type Check, graded } from './check.ts';

function roleCheck(isRisky: (role: TreeMap, domains: readonly string[]) => unknown, message: string): Check {
  return {
    settings: { allowed_roles: [] },
    async *run({ list, read, names }) {
      for (const name of await list('roles')) {
        if (names('allowed_roles').includes(name)) continue;
        const role = await read(`roles/${name}`);
        if (isRisky(role, textsOf(role.get('allowed_domains')))) yield ['warning', `roles/${name}`, message];
      }
    },
  };
}

/** A Vault check for a risk that does not exist in Holdfast. It is kept because configurations may name it. */
function notApplicable(path: string, why: string, settings: Check['settings'] = {}): Check {
  return {
    settings,
    async *run() {
      yield ['not_applicable', path, why];
    },
  };
}

const AUDITED = {
  request: ['common_name', 'alt_names', 'ip_sans', 'uri_sans', 'ttl', 'csr', 'serial_number'],
  response: ['serial_number'],
};
const SECRET_FIELDS = ['private_key', 'pem_bundle'];

export const MOUNT_CHECKS: Readonly<Record<string, Check>> = {
  role_allows_localhost: roleCheck(
    (role, domains) => role.get('allow_localhost') && domains.length > 0,
    'The role allows localhost in addition to its domains. Set allow_localhost=false.',
  ),
  role_allows_glob_wildcards: roleCheck(
    (role, domains) =>
      role.get('allow_glob_domains') &&
      role.get('allow_wildcard_certificates') &&
      domains.join().includes('*'),
    'The globs of the role also match wildcard names. Set allow_wildcard_certificates=false.',
  ),
  role_no_store_false: notApplicable(
    'roles',
    'Stored certificates do not slow down issuing or revoking in Holdfast.',
    { allowed_roles: [] },
  ),
  allow_acme_headers: notApplicable('config/acme', 'Holdfast sends the ACME headers without mount tuning.'),
  allow_if_modified_since: {
    async *run({ read, mount }) {
      const path = `/sys/mounts/${mount}/tune`;
      if (!/if-modified-since/i.test(textsOf((await read(path)).get('passthrough_request_headers')).join()))
        yield [
          'informational',
          path,
          'Clients fetch unchanged CRLs again. Tune -passthrough-request-headers=If-Modified-Since.',
        ];
    },
  },
  audit_visibility: {
    settings: { ignored_parameters: [] },
    async *run({ read, mount, names }) {
      const path = `/sys/mounts/${mount}/tune`;
      const counts = (field: string) => !names('ignored_parameters').includes(field);
      for (const [side, useful] of Object.entries(AUDITED)) {
        const setting = `audit_non_hmac_${side}_keys`;
        const plain = textsOf((await read(path)).get(setting));
        const hidden = useful.filter((field) => counts(field) && !plain.includes(field));
        const exposed = SECRET_FIELDS.filter((field) => counts(field) && plain.includes(field));
        if (hidden.length > 0)
          yield [
            'informational',
            path,
            `The audit log hashes ${hidden.join(', ')}. Add them to ${setting} to log them in plain text.`,
          ];
        if (exposed.length > 0)
          yield [
            'warning',
            path,
            `The audit log shows private keys. Remove ${exposed.join(', ')} from ${setting}.`,
          ];
      }
    },
  },
  policy_allow_endpoints: {
    settings: { allowed_policies: [] },
    async *run({ list, read, mount, names }) {
      const { writablePaths } = await import('@holdfast/server/inspect');
      const issuers = ['default', ...(await list('issuers'))].map((reference) => `issuer/${reference}`);
      const risky = [
        'sign-verbatim',
        ...issuers.map((issuer) => `${issuer}/sign-verbatim`),
        ...['root', ...issuers].flatMap((signer) => [
          `${signer}/sign-intermediate`,
          `${signer}/sign-self-issued`,
        ]),
      ].map((path) => `${mount}/${path}`);
      for (const name of await list('/sys/policies/acl')) {
        if (name === 'root' || names('allowed_policies').includes(name)) continue;
        const path = `/sys/policies/acl/${name}`;
        const [open] = writablePaths(textOf((await read(path)).get('policy')), risky);
        if (open !== undefined)
          yield ['critical', path, `The policy allows ${open}, which signs for any name.`];
      }
    },
  },
  enable_auto_tidy: {
    settings: {
      interval_duration_critical: '7d',
      interval_duration_warning: '2d',
      pause_duration_critical: '1s',
      pause_duration_warning: '200ms',
    },
    async *run(examined) {
      const path = 'config/auto-tidy';
      const config = await examined.read(path);
      if (!config.get('enabled'))
        return yield [
          'informational',
          path,
          'Auto-tidy is disabled, so expired certificates are not removed.',
        ];
      const [seconds, pause] = [
        numberOf(config.get('interval_duration')),
        textOf(config.get('pause_duration')),
      ];
      yield [
        graded(examined, 'interval_duration', (ms) => 1000 * seconds > ms),
        path,
        `Tidy runs every ${seconds} s.`,
      ];
      yield [
        graded(examined, 'pause_duration', (ms) => (parseDuration(pause) ?? 0) > ms),
        path,
        `Tidy pauses ${pause} after each certificate.`,
      ];
    },
  },
  tidy_last_run: {
    settings: { last_run_critical: '7d', last_run_warning: '2d' },
    async *run(examined) {
      const status = await examined.read('tidy-status');
      const last = textOf(status.get('time_finished') ?? status.get('time_started'));
      yield last === ''
        ? ['critical', 'tidy-status', 'Tidy has never run.']
        : [
            graded(examined, 'last_run', (ms) => Date.now() - Date.parse(last) > ms),
            'tidy-status',
            `Tidy last ran at ${last}.`,
          ];
    },
  },
  too_many_certs: {
    settings: { count_critical: 250_000, count_warning: 50_000 },
    async *run(examined) {
      const { length } = await examined.list('certs', examined.limit('count_critical'));
      const status = graded(examined, 'count', (count) => length >= count);
      yield [status, 'certs', `Stored certificates: ${length}${status === 'critical' ? ' or more' : ''}.`];
    },
  },
};
