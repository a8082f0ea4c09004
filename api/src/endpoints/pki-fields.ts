/** Fields that several PKI endpoints share, and a helper that declares an endpoint at several paths. */
import type { Endpoint, Field, OperationDeclaration } from '../endpoint.ts';

export const field = {
  text: (description: string) => ({ type: 'string', description }) as const,
  name: (description: string) => ({ type: 'string', description, name: true }) as const,
  /** Declares a name field that defaults to `value`. */
  nameOr: (description: string, value: string) =>
    ({ type: 'string', description, default: value, name: true }) as const,
  list: (description: string) => ({ type: 'list', description }) as const,
  flag: (description: string, value = false) => ({ type: 'bool', default: value, description }) as const,
  duration: (description: string, value: string | number = 0) =>
    ({ type: 'duration', default: value, description }) as const,
  /** The first choice is the default. */
  choice: (description: string, ...choices: readonly [string, ...string[]]) =>
    ({ type: 'string', default: choices[0], choices, description }) as const,
};

export const withToken = (summary: string) => ({ summary, access: 'token' }) as const;
export const unauthenticated = (summary: string) => ({ summary, access: 'unauthenticated' }) as const;

/** Marks an operation as local to each cluster of a performance replication set. */
export const locally = <const O extends OperationDeclaration>(operation: O) =>
  ({ ...operation, onPerformanceSecondary: 'local' }) as const;

const PARAMETERS = {
  issuer_ref: 'Name or ID of the issuer, or "default".',
  key_ref: 'Name or ID of the key, or "default".',
  role: 'Name of the role.',
  name: 'Name of the role.',
  exported:
    '"internal" keeps a new key here, "exported" also shows it once, "existing" uses the key of key_ref.',
  serial: 'Serial number in hexadecimal, with colons or hyphens.',
  req: 'The OCSP request, DER in base64.',
  key_id: 'ID of the external account key.',
  kid: 'ID of the ACME account.',
  keyid: 'ID of the ACME account.',
  order_id: 'ID of the order.',
  auth_id: 'ID of the authorization.',
  challenge_type: 'http-01, dns-01 or tls-alpn-01.',
} as const;

type Parameter = keyof typeof PARAMETERS;
type Shared = Pick<Endpoint, 'description' | 'fields' | 'operations'>;

/** A PKI endpoint. Its handler gets a path parameter only if the request's path has it. */
export type PkiEndpoint<S extends Shared> = Pick<
  Endpoint,
  'backend' | 'path' | 'synopsis' | 'description'
> & {
  readonly operations: S['operations'];
  readonly fields: S['fields'] & {
    readonly [name in Exclude<Parameter, keyof S['fields']>]: ReturnType<typeof field.text>;
  };
};

/** Declares one endpoint for each path, with the parameters of that path among its fields. */
export function pkiPaths<const S extends Shared>(
  paths: readonly string[],
  shared: S,
): readonly PkiEndpoint<S>[] {
  const summary = Object.values(shared.operations)[0]?.summary ?? '';
  const isWritable = shared.operations.update !== undefined;
  const synopsis = `${isWritable ? summary.replace(/^Read /, 'Manage ') : summary}.`;
  return paths.map((path) => {
    const fields: Record<string, Field> = { ...shared.fields };
    for (const name of path.match(/(?<=\{)\w+/g) ?? []) {
      fields[name] = {
        type: 'string',
        in: 'path',
        description: PARAMETERS[name as Parameter],
        ...(name.endsWith('_ref') && { compared: 'reference' }),
        ...(name === 'name' && { identifier: true }),
      };
    }
    return { ...shared, backend: 'pki', path, synopsis, fields } as unknown as PkiEndpoint<S>;
  });
}

export const ISSUER_PATH = 'issuer/{issuer_ref}';

export const ISSUER_FIELD = {
  issuer_ref: { ...field.text(PARAMETERS.issuer_ref), default: 'default', name: true },
} as const;

export const CSR_FIELD = {
  csr: { ...field.text('Required. The certificate signing request, PEM.'), public: true },
} as const;

export const SUBJECT_FIELDS = {
  organization: field.list('O of the subject.'),
  ou: field.list('OU of the subject.'),
  country: field.list('C of the subject: two letters.'),
  province: field.list('ST of the subject.'),
  locality: field.list('L of the subject.'),
  street_address: field.list('Street address of the subject.'),
  postal_code: field.list('Postal code of the subject.'),
} as const;

export const KEY_FIELDS = {
  key_type: field.choice('Type of the key.', 'rsa', 'ec', 'ed25519'),
  key_bits: {
    type: 'int',
    default: 0,
    description: 'rsa: 2048, 3072, 4096 or 8192. ec: 224, 256, 384 or 521. 0 means 2048 or 256.',
  },
} as const;

export const SIGNATURE_FIELDS = {
  signature_bits: {
    type: 'int',
    default: 0,
    description: 'Hash of an RSA signature: 256, 384 or 512. 0 means 256.',
  },
  use_pss: field.flag('An RSA issuer signs with PSS.'),
} as const;

export const USAGE_FIELDS = {
  key_usage: field.list('Key usages. DigitalSignature, KeyAgreement and KeyEncipherment when absent.'),
  ext_key_usage: field.list('Extended key usages by name, such as ServerAuth.'),
  ext_key_usage_oids: field.list('Extended key usages by object ID.'),
} as const;

export const BACKDATING_FIELD = {
  not_before_duration: field.duration('How far the start of validity is backdated.', 30),
} as const;

/** The fields of every certificate request. */
export const CERTIFICATE_REQUEST_FIELDS = {
  common_name: field.name(
    'Common name of the subject. A role with require_cn requires it, here or in the CSR.',
  ),
  alt_names: { ...field.list('More host names and email addresses.'), onlyAdds: true },
  ip_sans: { ...field.list('IP addresses among the alternative names.'), onlyAdds: true },
  uri_sans: { ...field.list('URIs among the alternative names.'), onlyAdds: true },
  other_sans: { ...field.list('Other alternative names, each as <oid>;UTF8:<value>.'), onlyAdds: true },
  exclude_cn_from_sans: field.flag('Exclude the common name from the alternative names.'),
  serial_number: field.text(
    'The serialNumber attribute of the subject. The serial number of the certificate is always random.',
  ),
  ttl: field.duration('Lifetime of the certificate. 0 uses that of the role or the mount.'),
  not_after: field.name('End of the lifetime instead of ttl, as 2030-12-31T23:59:59Z.'),
  format: field.choice(
    'Encoding of the response. pem_bundle joins key, certificate and chain.',
    'pem',
    'der',
    'pem_bundle',
  ),
  private_key_format: field.choice(
    'der is PKCS#1 or SEC 1, in the encoding that format names.',
    'der',
    'pkcs8',
  ),
} as const;

export const URL_FIELDS = {
  issuing_certificates: field.list('Issuing certificate URLs (AIA) to put in certificates.'),
  crl_distribution_points: field.list('CRL distribution points to put in certificates.'),
  delta_crl_distribution_points: field.list('Delta CRL distribution points to put in certificates.'),
  ocsp_servers: field.list('OCSP responder URLs to put in certificates.'),
} as const;

export const TEMPLATING_FIELD = field.flag(
  'URLs may contain {{issuer_id}}, {{cluster_path}} and {{cluster_aia_path}}.',
);
