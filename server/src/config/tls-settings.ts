/** The TLS settings of a listener, with Go's names of versions and cipher suites. */

import { didYouMean } from '@holdfast/api/suggest';
import type { BlockReader } from './block-reader.ts';
import type { Findings, Place, Placed } from './place.ts';

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

export type TlsConfig = {
  readonly certFile: string;
  readonly keyFile: string;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** OpenSSL's names for TLS 1.2 suites; undefined is the built-in list. */
  readonly ciphers: string | undefined;
  /** Whether clients are asked for a certificate, which they may leave out. */
  readonly asksClients: boolean;
  /** A client must show a certificate of this authority. */
  readonly clientCaFile: string | undefined;
  /** Where the files are named, for those who report what is wrong with one. */
  readonly places?: Readonly<Partial<Record<TlsFileSetting, Place>>>;
};

export type TlsFileSetting = 'tls_cert_file' | 'tls_key_file' | 'tls_client_ca_file';

/** Go's name, OpenSSL's name. Only suites with forward secrecy and authenticated encryption. */
const SUITES: ReadonlyMap<string, string> = new Map([
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
]);

/** TLS 1.3 suites cannot be chosen one by one, in Go either; their names are accepted. */
const SUITES_13: ReadonlySet<string> = new Set([
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
]);

/**
 * The TLS settings; undefined with `tls_disable` or after a mistake (which is in the findings). Without `byDefault`, as for
 * a unix socket, only a certificate or a key switches TLS on.
 */
export function readTls(
  reader: BlockReader,
  place: Place,
  findings: Findings,
  byDefault: boolean,
): TlsConfig | undefined {
  const disabled = reader.bool('tls_disable')?.value;
  const certFile = reader.string('tls_cert_file');
  const keyFile = reader.string('tls_key_file');
  const minVersion = readVersion(reader.string('tls_min_version'), 'tls_min_version', findings);
  const maxVersion = readVersion(reader.string('tls_max_version'), 'tls_max_version', findings);
  const ciphers = readSuites(reader.list('tls_cipher_suites'), findings);
  const clientCaFile = reader.string('tls_client_ca_file');
  const verifyClient = reader.bool('tls_require_and_verify_client_cert');
  const noClientCerts = reader.bool('tls_disable_client_certs')?.value ?? false;
  reader.ignored('tls_prefer_server_cipher_suites', 'the server always prefers its own order');
  const exchanges = 'tls_key_exchange_preferences';
  reader.unobeyed(
    exchanges,
    reader.list(exchanges),
    (names) => names.length > 0,
    'the key exchanges are fixed',
  );
  // No setting of Vault, but frequent in its configurations, and no slip of `tls_cert_file`.
  reader.ignored(
    'tls_ca_file',
    'put the chain into "tls_cert_file", and client CAs into "tls_client_ca_file"',
  );
  reader.ignored('tls_auto_reload', 'SIGHUP loads new certificates');
  reader.ignored('tls_auto_reload_interval', 'SIGHUP loads new certificates');
  const asked = certFile !== undefined || keyFile !== undefined || verifyClient?.value === true;
  if (disabled ?? !(byDefault || asked)) return undefined;

  if (certFile === undefined)
    findings.problem(place, '"tls_cert_file" is required unless "tls_disable" is true');
  if (keyFile === undefined)
    findings.problem(place, '"tls_key_file" is required unless "tls_disable" is true');
  if (verifyClient?.value === true && noClientCerts) {
    findings.problem(
      verifyClient.place,
      '"tls_require_and_verify_client_cert" and "tls_disable_client_certs" are mutually exclusive',
    );
  }
  if (verifyClient?.value === true && clientCaFile === undefined) {
    findings.problem(
      verifyClient.place,
      '"tls_require_and_verify_client_cert" needs "tls_client_ca_file", with the CAs that sign client certificates',
    );
  }
  if (minVersion?.value === 'TLSv1.3' && maxVersion?.value === 'TLSv1.2') {
    findings.problem(maxVersion.place, '"tls_max_version" is below "tls_min_version"');
  }
  if (certFile === undefined || keyFile === undefined) return undefined;
  return {
    certFile: certFile.value,
    keyFile: keyFile.value,
    minVersion: minVersion?.value ?? 'TLSv1.2',
    maxVersion: maxVersion?.value ?? 'TLSv1.3',
    ciphers,
    asksClients: !noClientCerts,
    clientCaFile: verifyClient?.value === true ? clientCaFile?.value : undefined,
    places: {
      tls_cert_file: certFile.place,
      tls_key_file: keyFile.place,
      ...(clientCaFile !== undefined && { tls_client_ca_file: clientCaFile.place }),
    },
  };
}

/** Suites that Go knows and nobody should offer; the others of a list still count. */
const WEAK_SUITE =
  /^TLS_(?:RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(?:RC4_128|3DES_EDE_CBC|AES_(?:128|256)_(?:CBC|GCM))_SHA(?:256|384)?$/;

function readVersion(
  version: Placed<string> | undefined,
  name: string,
  findings: Findings,
): Placed<TlsVersion> | undefined {
  if (version === undefined) return undefined;
  switch (version.value.toLowerCase()) {
    case '':
      return undefined;
    case 'tls12':
      return { value: 'TLSv1.2', place: version.place };
    case 'tls13':
      return { value: 'TLSv1.3', place: version.place };
    case 'tls10':
    case 'tls11':
      if (name === 'tls_min_version') {
        findings.warning(version.place, `"${name}" is read as "tls12": older TLS versions are insecure`);
        return { value: 'TLSv1.2', place: version.place };
      }
      findings.problem(
        version.place,
        `"${name}" = "${version.value}" is not supported: versions below "tls12" are insecure`,
      );
      return undefined;
    default:
      findings.problem(version.place, `"${name}" must be "tls12" or "tls13", not "${version.value}"`);
      return undefined;
  }
}

function readSuites(list: Placed<readonly string[]> | undefined, findings: Findings): string | undefined {
  if (list === undefined) return undefined;
  const names: string[] = [];
  for (const suite of list.value) {
    const name = SUITES.get(suite);
    if (name !== undefined) names.push(name);
    else if (WEAK_SUITE.test(suite)) {
      findings.warning(
        list.place,
        `cipher suite "${suite}" is not offered: it has no forward secrecy or authentication`,
      );
    } else if (!SUITES_13.has(suite)) {
      const hint = didYouMean(suite, [...SUITES.keys(), ...SUITES_13]);
      findings.problem(list.place, `cipher suite "${suite}" is unknown${hint}`);
    }
  }
  return names.length === 0 ? undefined : names.join(':');
}
