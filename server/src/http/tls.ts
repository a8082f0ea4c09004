/** Reads and checks the certificates of a listener, and converts them to options for Node's TLS. */
import { type KeyObject, randomBytes, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { certificatesPem, hasDamagedBlock, isCertificate, pem, pemBlocks, pemText } from '@holdfast/api/pem';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import { positionText, type SourcePosition } from '../config/findings.ts';
import type { TlsConfig, TlsFileSetting } from '../config/tls-settings.ts';
import { keyPem, privateKeyIn } from '../outside/key-pair.ts';

export type LoadedTls = {
  readonly options: SecureContextOptions & {
    readonly requestCert: boolean;
    readonly rejectUnauthorized: boolean;
  };
  /** When the certificate expires, ms since 1970. */
  readonly ends: number;
  /** Warnings for the operator, such as a key file that others can read or a certificate that expires soon. */
  readonly warnings: readonly string[];
};

/** A certificate that expires within this time is worth a warning, ms. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/** The size of the session ticket keys, as Node takes them: a name, an HMAC key and an AES key. */
const TICKET_KEYS_BYTES = 48;

/** TLS 1.2 suites with forward secrecy and authenticated encryption, then all of TLS 1.3. */
const CIPHERS = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':');

/** An error in one of a listener's TLS files. The message begins with the position at which the file is named, if known. */
export class TlsFileError extends Error {
  override readonly name = 'TlsFileError';
  readonly place: SourcePosition | undefined;
  /** The message without the position. */
  readonly text: string;
  constructor(config: TlsConfig, setting: TlsFileSetting, problem: string) {
    const place = config.places?.[setting];
    const text = place === undefined ? problem : `"${setting}": ${problem}`;
    super(place === undefined ? text : `${positionText(place)}: ${text}`);
    this.place = place;
    this.text = text;
  }
}

/** Reads the files of `config`. Throws TlsFileError. `now` is ms since 1970. */
export function loadTls(config: TlsConfig, now: number): LoadedTls {
  const warnings: string[] = [];
  const { cert, key, ca, leaf } = readFiles(config);
  if ((statSync(config.keyFile).mode & 0o004) !== 0) {
    warnings.push(`private key ${config.keyFile} can be read by every user of this machine: chmod 600 it`);
  }
  const ends = leaf.validToDate.getTime();
  if (ends <= now)
    warnings.push(`certificate ${config.certFile} expired at ${leaf.validToDate.toISOString()}`);
  else if (ends - now < EXPIRY_WARNING_MS) {
    warnings.push(`certificate ${config.certFile} expires at ${leaf.validToDate.toISOString()}`);
  }
  const tls13 = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256';
  const loaded = {
    options: {
      cert,
      key,
      ...(ca !== undefined && { ca }),
      minVersion: config.minVersion,
      maxVersion: config.maxVersion,
      ciphers: config.ciphers === undefined ? CIPHERS : `${tls13}:${config.ciphers}`,
      honorCipherOrder: true,
      ...(config.keyExchanges !== undefined && { ecdhCurve: config.keyExchanges }),
      // Node's defaults differ between threads, and a session must resume on any of them.
      ticketKeys: randomBytes(TICKET_KEYS_BYTES),
      sessionIdContext: 'holdfast',
      // Without a client CA any certificate is accepted here, and the auth method decides whom it trusts.
      requestCert: config.asksClients || ca !== undefined,
      rejectUnauthorized: ca !== undefined,
    },
    ends,
    warnings,
  };
  try {
    createSecureContext(loaded.options);
  } catch (error) {
    const problem = `cannot serve TLS with certificate ${config.certFile}: ${messageOf(error)}`;
    throw new TlsFileError(config, 'tls_cert_file', problem);
  }
  return loaded;
}

/** Every mistake in the files of `config`. */
export function tlsFileErrors(config: TlsConfig): readonly TlsFileError[] {
  const errors: TlsFileError[] = [];
  const attempt = <T>(setting: TlsFileSetting, work: () => T): T | undefined => {
    try {
      return work();
    } catch (error) {
      errors.push(new TlsFileError(config, setting, messageOf(error)));
      return undefined;
    }
  };
  const { certFile, keyFile, clientCaFile } = config;
  const leaf = attempt('tls_cert_file', () => parseCertificate(certFile, read(certFile)));
  const key = attempt('tls_key_file', () => parseKey(keyFile, pemText(read(keyFile), keyFile)));
  if (leaf !== undefined && key !== undefined && !leaf.checkPrivateKey(key)) {
    const problem = `private key ${keyFile} does not belong to certificate ${certFile}`;
    errors.push(new TlsFileError(config, 'tls_key_file', problem));
  }
  if (clientCaFile !== undefined) {
    attempt('tls_client_ca_file', () => parseCertificate(clientCaFile, read(clientCaFile)));
  }
  return errors;
}

function readFiles(config: TlsConfig) {
  const [error] = tlsFileErrors(config);
  if (error !== undefined) throw error;
  const cert = read(config.certFile);
  return {
    cert: certificatesPem(cert),
    key: keyPem(parseKey(config.keyFile, pemText(read(config.keyFile)))),
    ca:
      config.clientCaFile === undefined
        ? undefined
        : clientAnchors(certificatesPem(read(config.clientCaFile))),
    leaf: parseCertificate(config.certFile, cert),
  };
}

/** What `openssl x509 -addtrust clientAuth` appends to a certificate. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/**
 * Marks the intermediate CAs of a client CA bundle as trust anchors, so that, as in Go, they need no root. A Node.js server
 * ignores `allowPartialTrustChain`.
 */
function clientAnchors(bundle: string): string {
  const all = pemBlocks(bundle).map(({ label, base64 }) => {
    const text = pem(label, base64);
    return { label, text, certificate: new X509Certificate(text) };
  });
  const subjects = new Set(all.map(({ certificate }) => certificate.subject));
  const anchors = all.map(({ label, text, certificate: { ca, issuer, raw } }) =>
    label === 'CERTIFICATE' && ca && !subjects.has(issuer)
      ? pem('TRUSTED CERTIFICATE', Buffer.concat([raw, TRUSTED_FOR_CLIENTS]).toString('base64'))
      : text,
  );
  return anchors.join('');
}

function read(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new Error(`cannot read ${file}: ${messageOf(error)}`);
  }
}

/** The first certificate of the file. Node's TLS would silently stop at a damaged one after it. */
function parseCertificate(file: string, bytes: Buffer): X509Certificate {
  const blocks = pemBlocks(pemText(bytes, file)).filter(isCertificate);
  const [first, ...others] = blocks.map(({ label, base64 }) => parsed(pem(label, base64)));
  if (first === undefined) {
    throw new Error(
      blocks.length === 0 && parsed(bytes) !== undefined
        ? `${file} contains a DER certificate: convert it to PEM with "openssl x509 -inform der"`
        : `${file} contains no PEM certificate`,
    );
  }
  if (
    others.includes(undefined) ||
    hasDamagedBlock(pemText(bytes).replace(/-----BEGIN [A-Z ]*KEY-----.*?KEY-----/gs, ''))
  ) {
    throw new Error(`${file} contains a damaged PEM block`);
  }
  return first;
}

function parsed(certificate: string | Buffer): X509Certificate | undefined {
  return undefinedOnError(() => new X509Certificate(certificate));
}

function parseKey(file: string, text: string): KeyObject {
  const key = privateKeyIn(text);
  if (key !== undefined) return key;
  if (text.includes('ENCRYPTED')) {
    throw new Error(`private key ${file} is encrypted: the server cannot prompt for its passphrase`);
  }
  throw new Error(`${file} contains no PEM private key`);
}
