/**
 * Test certificates of every kind, CRLs, and an OCSP responder with real keys, created by a library that is independent of the
 * code under test.
 */
import { webcrypto } from 'node:crypto';
import { type Bytes, toBase64, utf8 } from '../../bytes.ts';
import { BIT_STRING, element, elementsIn, INTEGER, SEQUENCE } from '../../der.ts';
import type { HttpReply, OutboundRequest } from '../../outside.ts';

await import('reflect-metadata');
const x509 = await import('@peculiar/x509');

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

export type TestCertificate = {
  readonly name: string;
  readonly der: Bytes;
  readonly pem: string;
  /** PKCS#8 PEM. */
  readonly keyPem: string;
  readonly serial: bigint;
  readonly keys: webcrypto.CryptoKeyPair;
};

export type CertificateOptions = {
  readonly serial?: bigint;
  /** The keys of another certificate, to cross-sign it. */
  readonly keys?: TestCertificate['keys'];
  readonly hash?: 'SHA-1';
  /** If absent, it is self-signed. */
  readonly issuer?: TestCertificate;
  /** Creates a CA. `pathLength` is the number of intermediates allowed below it. */
  readonly authority?: { readonly pathLength?: number; readonly mayNotSign?: true; readonly logsIn?: true };
  readonly dns?: readonly string[];
  readonly emails?: readonly string[];
  readonly uris?: readonly string[];
  readonly ips?: readonly string[];
  /** Extended key usages. The default is client authentication. */
  readonly usages?: readonly string[];
  /** ms since 1970. */
  readonly from?: number;
  readonly until?: number;
  readonly ocsp?: string;
  /** Values in DER by object id. */
  readonly extensions?: Readonly<Record<string, Bytes>>;
  readonly critical?: readonly string[];
};

export const CLIENT = '1.3.6.1.5.5.7.3.2';
export const SERVER = '1.3.6.1.5.5.7.3.1';
export const OCSP_SIGNING = '1.3.6.1.5.5.7.3.9';

/** 2024-01-01 and a day after, when the clock of the tests begins. */
const FROM = Date.UTC(2023, 11, 31);
const UNTIL = Date.UTC(2033, 0, 1);

function pemOf(label: string, der: Bytes): string {
  const lines = toBase64(der).match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** `name` is like `CN=web,OU=ops`. */
export async function certify(name: string, options: CertificateOptions = {}): Promise<TestCertificate> {
  const keys = options.keys ?? (await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']));
  const { issuer, authority, dns = [], emails = [], uris = [], ips = [] } = options;
  const names = [
    ...dns.map((value) => ({ type: 'dns' as const, value })),
    ...emails.map((value) => ({ type: 'email' as const, value })),
    ...uris.map((value) => ({ type: 'url' as const, value })),
    ...ips.map((value) => ({ type: 'ip' as const, value })),
  ];
  const flags = x509.KeyUsageFlags;
  const signs = authority !== undefined && authority.mayNotSign === undefined;
  const ofAuthority = flags.keyCertSign | flags.cRLSign | (authority?.logsIn ? flags.digitalSignature : 0);
  const usages = options.usages ?? (authority === undefined ? [CLIENT] : []);
  const made = await x509.X509CertificateGenerator.create(
    {
      subject: name,
      ...(options.serial !== undefined && { serialNumber: evenHex(options.serial) }),
      issuer: issuer?.name ?? name,
      notBefore: new Date(options.from ?? FROM),
      notAfter: new Date(options.until ?? UNTIL),
      signingAlgorithm: { ...ALGORITHM, hash: options.hash ?? ALGORITHM.hash },
      publicKey: keys.publicKey,
      signingKey: (issuer?.keys ?? keys).privateKey,
      extensions: [
        new x509.BasicConstraintsExtension(authority !== undefined, authority?.pathLength, true),
        new x509.KeyUsagesExtension(signs ? ofAuthority : flags.digitalSignature, true),
        ...(usages.length > 0 ? [new x509.ExtendedKeyUsageExtension([...usages])] : []),
        ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
        await x509.AuthorityKeyIdentifierExtension.create((issuer?.keys ?? keys).publicKey, false, webcrypto),
        ...(options.ocsp === undefined
          ? []
          : [new x509.AuthorityInfoAccessExtension({ ocsp: options.ocsp })]),
        ...Object.entries(options.extensions ?? {}).map(
          ([id, value]) =>
            new x509.Extension(id, options.critical?.includes(id) === true, new Uint8Array(value)),
        ),
      ],
    },
    webcrypto,
  );
  const der = new Uint8Array(made.rawData);
  return {
    name,
    der,
    pem: pemOf('CERTIFICATE', der),
    keyPem: pemOf('PRIVATE KEY', new Uint8Array(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey))),
    serial: BigInt(`0x${made.serialNumber}`),
    keys,
  };
}

export function chainPem(...holders: readonly TestCertificate[]): string {
  return holders.map(({ pem }) => pem).join('');
}

/** A `.p7b` file with the certificates in this order. */
export function pkcs7Bundle(...holders: readonly TestCertificate[]): {
  readonly pem: string;
  readonly der: Bytes;
} {
  const certificates = holders.map(({ der }) => new x509.X509Certificate(new Uint8Array(der)));
  const der = new Uint8Array(new x509.X509Certificates(certificates).export('raw'));
  return { der, pem: pemOf('PKCS7', der) };
}

/** The options for name constraints. Each subtree is the tag of a GeneralName, and its content. */
export function nameConstraints(
  side: 'permitted' | 'excluded',
  ...subtrees: readonly (readonly [number, string | Bytes])[]
): Pick<CertificateOptions, 'extensions' | 'critical'> {
  const list = subtrees.map(([tag, base]) =>
    element(SEQUENCE, element(tag, typeof base === 'string' ? utf8(base) : base)),
  );
  return {
    extensions: { '2.5.29.30': element(SEQUENCE, element(side === 'permitted' ? 0xa0 : 0xa1, ...list)) },
    critical: ['2.5.29.30'],
  };
}

/** A revocation list of `issuer`, PEM. `next` is ms since 1970. */
export async function revocationList(
  issuer: TestCertificate,
  revoked: readonly TestCertificate[],
  next?: number,
): Promise<{ readonly pem: string; readonly der: Bytes }> {
  const list = await x509.X509CrlGenerator.create(
    {
      issuer: issuer.name,
      thisUpdate: new Date(FROM),
      ...(next !== undefined && { nextUpdate: new Date(next) }),
      signingAlgorithm: ALGORITHM,
      signingKey: issuer.keys.privateKey,
      entries: revoked.map(({ serial }) => ({
        serialNumber: evenHex(serial),
        revocationDate: new Date(FROM),
      })),
    },
    webcrypto,
  );
  const der = new Uint8Array(list.rawData);
  return { der, pem: pemOf('X509 CRL', der) };
}

/** A CRL with the serial numbers from 1 to `count`, 16 bytes each, and an invalid signature. */
export function longRevocationList(count: number): Bytes {
  const time = element(0x17, utf8('240101000000Z'));
  const entry = element(SEQUENCE, element(INTEGER, new Uint8Array(16)), time);
  const entries = new Uint8Array(count * entry.length);
  const view = new DataView(entries.buffer);
  for (let n = 0; n < count; n++) {
    entries.set(entry, n * entry.length);
    view.setUint32(n * entry.length + 16, n + 1);
  }
  const nothing = element(SEQUENCE);
  const body = element(SEQUENCE, nothing, nothing, time, element(SEQUENCE, entries));
  return element(SEQUENCE, body, nothing, element(BIT_STRING, Uint8Array.of(0)));
}

function evenHex(serial: bigint): string {
  const digits = serial.toString(16);
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}

export type Responder = {
  /** By serial number; `unknown` for the rest. */
  readonly statuses: Map<bigint, 'good' | 'revoked'>;
  /** The requests that it received. */
  readonly asked: string[];
  /** Changes how it responds. */
  readonly mood: {
    silent?: boolean;
    next?: number | undefined;
    since?: number;
    signer?: TestCertificate;
    method?: string;
    hash?: 'SHA-1';
  };
  answer(question: OutboundRequest): Promise<HttpReply>;
};

/** Creates a responder for the certificates of `issuer`. Its clock is `now`. */
export function responder(issuer: TestCertificate, now: () => number): Responder {
  const statuses: Responder['statuses'] = new Map();
  const asked: string[] = [];
  const mood: Responder['mood'] = {};
  return {
    statuses,
    asked,
    mood,
    async answer({ method, url, bytes }) {
      asked.push(method);
      if (mood.silent === true) throw new Error('nobody is there');
      if (mood.method !== undefined && mood.method !== method)
        return { status: 405, headers: {}, body: utf8('') };
      const encoded = decodeURIComponent(url.split('/').at(-1) ?? '');
      const request = bytes ?? new Uint8Array(Buffer.from(encoded, 'base64'));
      const body = await ocspAnswer(issuer, request, statuses, mood, now());
      return { status: 200, headers: {}, body };
    },
  };
}

const only = (der: Bytes, ...path: readonly number[]): Bytes => {
  let found = der;
  for (const at of path) found = elementsIn(found)?.[at]?.content ?? new Uint8Array(0);
  return found;
};

const time = (ms: number) =>
  element(0x18, utf8(`${new Date(ms).toISOString().slice(0, 19).replaceAll(/[-:T]/g, '')}Z`));

async function ocspAnswer(
  issuer: TestCertificate,
  request: Bytes,
  statuses: Responder['statuses'],
  { next, since, signer = issuer, hash }: Responder['mood'],
  now: number,
): Promise<Bytes> {
  // OCSPRequest, TBSRequest, list, Request: the id of the certificate.
  const id = only(request, 0, 0, 0, 0, 0);
  const serial = BigInt(`0x${Buffer.from(elementsIn(id)?.[3]?.content ?? []).toString('hex')}`);
  const revoked = element(0xa1, time(now - 1000));
  const known = statuses.get(serial);
  const status = known === 'revoked' ? revoked : Uint8Array.of(known === 'good' ? 0x80 : 0x82, 0);
  const single = element(
    SEQUENCE,
    element(SEQUENCE, id),
    status,
    time(since ?? now - 1000),
    ...(next === undefined ? [] : [element(0xa0, time(next))]),
  );
  const key = new Uint8Array(await webcrypto.subtle.digest('SHA-1', new Uint8Array(signer.der)));
  const data = element(SEQUENCE, element(0xa2, element(0x04, key)), time(now), element(SEQUENCE, single));
  const raw = new Uint8Array(
    await webcrypto.subtle.sign(
      { ...ALGORITHM, hash: hash ?? ALGORITHM.hash },
      signer.keys.privateKey,
      new Uint8Array(data),
    ),
  );
  const half = (part: Bytes) => {
    const start = part.findIndex((byte) => byte !== 0);
    const digits = part.subarray(start);
    return element(INTEGER, (digits[0] ?? 0) < 0x80 ? digits : Uint8Array.of(0, ...digits));
  };
  const signature = element(SEQUENCE, half(raw.subarray(0, 32)), half(raw.subarray(32)));
  const ecdsaWithSha256 = Uint8Array.of(0x06, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02);
  const ecdsaWithSha1 = Uint8Array.of(0x06, 7, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x01);
  const basic = element(
    SEQUENCE,
    data,
    element(SEQUENCE, hash === undefined ? ecdsaWithSha256 : ecdsaWithSha1),
    element(0x03, Uint8Array.of(0), signature),
    ...(signer === issuer ? [] : [element(0xa0, element(SEQUENCE, signer.der))]),
  );
  const kind = Uint8Array.of(0x06, 9, 0x2b, 6, 1, 5, 5, 7, 0x30, 1, 1);
  const bytes = element(SEQUENCE, kind, element(0x04, basic));
  return element(SEQUENCE, Uint8Array.of(0x0a, 1, 0), element(0xa0, bytes));
}
