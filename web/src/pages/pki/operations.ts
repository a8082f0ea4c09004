/** The PKI forms that generate, sign or import something, and the layout of their fields. Pure. */
import type { Endpoint } from '@holdfast/api';
import { SUBJECT_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import type { FieldGroup } from '../../forms/groups.ts';
import { formFields } from '../../forms/model.ts';

/** Suggested form values. They replace the API's defaults, with which a root expires before its first certificate. */
export const PROPOSED = {
  domain: 'example.com',
  rootTtl: '87600h',
  intermediateTtl: '43800h',
  leafTtl: '720h',
} as const;

export type PkiOperation = {
  readonly title: string;
  readonly path: string;
  /** The tab that it belongs to. */
  readonly tab: string;
  /** The fields that are shown at first; the others are collapsed. */
  readonly first: readonly string[];
  readonly required?: readonly string[];
  /** Fields that are not shown. */
  readonly without?: readonly string[];
  readonly values?: Readonly<Record<string, string>>;
  /** What the fields hold at first. */
  readonly initial?: Readonly<Record<string, unknown>>;
  /** It creates a CA, whose lifetime the mount's maximum TTL would shorten. */
  readonly isLongLived?: true;
  /** The path parameter that takes the name from the page's URL. */
  readonly of?: 'role' | 'issuer_ref';
  /** Set if the response has nothing to show, so that the page returns to the tab. */
  readonly returns?: true;
  /** The next step, shown with the result. */
  readonly next?: string;
};

/** The fields of a role that are shown at first. */
export const ROLE_FIRST = [
  'allowed_domains',
  'issuer_ref',
  'allow_subdomains',
  'allow_bare_domains',
  'ttl',
  'max_ttl',
  'key_type',
  'key_bits',
];

const NEW_CA = { tab: 'issuers', required: ['common_name'], values: { exported: 'internal' } };
const OF_CSR = { required: ['csr'], without: ['private_key_format', 'issuer_ref'] };

export const PKI_OPERATIONS = {
  root: {
    ...NEW_CA,
    title: 'Generate root',
    path: 'root/generate/{exported}',
    first: ['common_name', 'issuer_name', 'ttl', 'key_type'],
    initial: { common_name: 'Root CA', ttl: PROPOSED.rootTtl },
    isLongLived: true,
    without: ['private_key_format'],
  },
  intermediate: {
    ...NEW_CA,
    title: 'Request intermediate',
    path: 'intermediate/generate/{exported}',
    first: ['common_name', 'key_type'],
    without: ['private_key_format', 'ttl', 'not_after', 'not_before_duration'],
    next: 'Have the parent CA sign this request, then import the certificate under Issuers.',
  },
  import: {
    title: 'Import issuers',
    tab: 'issuers',
    path: 'issuers/import/bundle',
    first: ['pem_bundle'],
    required: ['pem_bundle'],
    without: ['certificate'],
    returns: true,
  },
  'sign-intermediate': {
    ...OF_CSR,
    title: 'Sign intermediate',
    tab: 'issuers',
    path: 'issuer/{issuer_ref}/sign-intermediate',
    of: 'issuer_ref',
    first: ['csr', 'ttl', 'use_csr_values'],
    initial: { ttl: PROPOSED.intermediateTtl },
    isLongLived: true,
    next: 'Import the chain into the mount that made the request.',
  },
  key: {
    title: 'Generate key',
    tab: 'keys',
    path: 'keys/generate/internal',
    first: ['key_name', 'key_type', 'key_bits'],
    returns: true,
  },
  role: {
    title: 'Create role',
    tab: 'roles',
    path: 'roles/{name}',
    first: ['name', ...ROLE_FIRST],
    initial: {
      allowed_domains: [PROPOSED.domain],
      allow_subdomains: true,
      allow_bare_domains: true,
      ttl: PROPOSED.leafTtl,
      max_ttl: '2160h',
    },
    required: ['name'],
    returns: true,
  },
  issue: {
    title: 'Issue certificate',
    tab: 'certificates',
    path: 'issue/{role}',
    of: 'role',
    first: ['common_name', 'ttl', 'alt_names', 'ip_sans'],
    without: ['issuer_ref'],
  },
  sign: {
    ...OF_CSR,
    title: 'Sign CSR',
    tab: 'certificates',
    path: 'sign/{role}',
    of: 'role',
    first: ['csr', 'ttl'],
  },
  revoke: {
    title: 'Revoke by serial number or PEM',
    tab: 'certificates',
    path: 'revoke',
    first: ['serial_number', 'certificate'],
  },
  eab: { title: 'Create account key', tab: 'acme', path: 'acme/new-eab', first: [] },
  'role-eab': {
    title: 'Create ACME account key',
    tab: 'acme',
    path: 'roles/{role}/acme/new-eab',
    of: 'role',
    first: [],
  },
  tidy: {
    title: 'Start tidy',
    tab: 'tidy',
    path: 'tidy',
    first: ['tidy_cert_store', 'tidy_revoked_certs', 'tidy_acme', 'safety_buffer'],
    returns: true,
  },
} as const satisfies Readonly<Record<string, PkiOperation>>;

/** A common name that a role allows; undefined when its domains do not suggest one. */
export function allowedName(role: Readonly<Record<string, unknown>>): string | undefined {
  const [domain] = [role['allowed_domains']].flat();
  if (typeof domain !== 'string' || !/^[\w.-]+$/.test(domain)) return undefined;
  if (role['allow_subdomains'] === true) return `www.${domain}`;
  return role['allow_bare_domains'] === true ? domain : undefined;
}

/** Fields that mean nothing in these forms. */
const UNSHOWN = /^(?:managed_key_|key_ref$)|legacy|queue|cross_cluster|cmpv2/;

const GROUPS: readonly (readonly [title: string, fits: (name: string) => boolean])[] = [
  ['Allowed names', (name) => /^(?:allow|enforce_host|require_cn|cn_|use_csr_[cs])/.test(name)],
  ['Subject', (name) => name in SUBJECT_FIELDS],
  ['Usages', (name) => /key_usage|_flag$|^policy_|basic_/.test(name)],
  ['Constraints', (name) => /^(?:permitted_|excluded_|max_path)/.test(name)],
  ['Other options', () => true],
];

/** Returns the fields of an operation's form, and the collapsed groups for those that are not in `first`. */
export function layoutOf(
  endpoint: Endpoint,
  { first, without = [] }: Pick<PkiOperation, 'first' | 'without'>,
): { readonly fields: readonly string[]; readonly groups: readonly FieldGroup[] } {
  const others = formFields(endpoint)
    .map(({ name }) => name)
    .filter((name) => !first.includes(name) && !without.includes(name) && !UNSHOWN.test(name));
  const groups = GROUPS.map(([title], at) => ({
    title,
    folded: true,
    names: others.filter((name) => GROUPS.findIndex(([, fits]) => fits(name)) === at),
  }));
  return { fields: [...first, ...others], groups };
}
