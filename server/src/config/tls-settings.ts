/** The TLS settings of a listener, with Go's names of versions and cipher suites. */

import { didYouMean } from '@holdfast/api/suggest';
import type { BlockReader } from './block-reader.ts';
import type { Findings, Positioned, SourcePosition } from './findings.ts';

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

export type TlsConfig = {
  readonly certFile: string;
  readonly keyFile: string;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** OpenSSL's names for TLS 1.2 suites; undefined is the built-in list. */
  readonly ciphers: string | undefined;
  /** OpenSSL's names of the key exchanges that are offered; absent is its default. */
  readonly keyExchanges?: string;
  /** How often the files are checked for changes; absent when only SIGHUP loads them again. */
  readonly reloadMs?: number;
  /** Whether clients are asked for a certificate, which they may leave out. */
  readonly asksClients: boolean;
  /** A client must present a certificate that this CA has signed. */
  readonly clientCaFile: string | undefined;
  /** The positions of the file settings, for error messages about the files. */
  readonly places?: Readonly<Partial<Record<TlsFileSetting, SourcePosition>>>;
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

/** Go's name, OpenSSL's name. */
const KEY_EXCHANGES: ReadonlyMap<string, string> = new Map([
  ['CurveP256', 'P-256'],
  ['CurveP384', 'P-384'],
  ['CurveP521', 'P-521'],
  ...['X25519', 'X25519MLKEM768', 'SecP256r1MLKEM768', 'SecP384r1MLKEM1024', 'MLKEM1024'].map(
    (name) => [name, name] as const,
  ),
]);

/** OpenBao's default and minimum. */
const RELOAD_MS = 30_000;
const RELOAD_MS_MIN = 5_000;
/** A longer timer of Node.js fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * The TLS settings; undefined with `tls_disable` or after a mistake (which is in the findings). Without `byDefault`, as for
 * a unix socket, only a certificate or a key switches TLS on.
 */
export function readTls(
  reader: BlockReader,
  place: SourcePosition,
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
  const keyExchanges = readKeyExchanges(reader);
  // Not a setting of Vault, but common in its configurations, and not a typo of `tls_cert_file`.
  reader.ignored(
    'tls_ca_file',
    'put the chain into "tls_cert_file", and client CAs into "tls_client_ca_file"',
  );
  reader.ignoredGroup('tls_acme_', 'the server requests no certificate; it serves "tls_cert_file"');
  const reloadMs = readReload(reader);
  const asked = certFile !== undefined || keyFile !== undefined || verifyClient?.value === true;
  if (disabled ?? !(byDefault || asked)) {
    const why = 'this listener has no TLS';
    if (verifyClient?.value) reader.ignored('tls_require_and_verify_client_cert', why);
    if (reloadMs !== undefined)
      for (const name of ['tls_auto_reload', 'tls_reload_interval']) reader.ignored(name, why);
    return undefined;
  }
  if (clientCaFile?.value && !verifyClient?.value)
    reader.ignored('tls_client_ca_file', 'it needs "tls_require_and_verify_client_cert"');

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
  const isPostQuantumOnly = keyExchanges?.split(':').every((exchange) => exchange.includes('MLKEM'));
  if (isPostQuantumOnly && maxVersion?.value === 'TLSv1.2') {
    findings.problem(maxVersion.place, '"tls_key_exchange_preferences" has no effect: ML-KEM needs TLS 1.3');
  }
  if (certFile === undefined || keyFile === undefined) return undefined;
  return {
    certFile: certFile.value,
    keyFile: keyFile.value,
    minVersion: minVersion?.value ?? 'TLSv1.2',
    maxVersion: maxVersion?.value ?? 'TLSv1.3',
    ciphers,
    ...(keyExchanges !== undefined && { keyExchanges }),
    ...(reloadMs !== undefined && { reloadMs }),
    asksClients: !noClientCerts,
    clientCaFile: verifyClient?.value === true ? clientCaFile?.value : undefined,
    places: {
      tls_cert_file: certFile.place,
      tls_key_file: keyFile.place,
      ...(clientCaFile !== undefined && { tls_client_ca_file: clientCaFile.place }),
    },
  };
}

function readKeyExchanges(reader: BlockReader): string | undefined {
  const name = 'tls_key_exchange_preferences';
  const given = reader.list(name);
  if (given === undefined) return undefined;
  const unknown = given.value.find((exchange) => !KEY_EXCHANGES.has(exchange));
  if (unknown === undefined)
    return [...new Set(given.value)].map((exchange) => KEY_EXCHANGES.get(exchange)).join(':') || undefined;
  const hint = didYouMean(unknown, KEY_EXCHANGES.keys());
  reader.unobeyed(name, given, () => true, `the key exchange "${unknown}" is unknown${hint}`);
  return undefined;
}

/** Vault turns the reload on with its interval, and OpenBao with a switch. */
function readReload(reader: BlockReader): number | undefined {
  const [ofVault, ofOpenBao] = ['tls_reload_interval', 'tls_auto_reload_interval'];
  const given = reader.duration(ofVault);
  const isOn = reader.bool('tls_auto_reload')?.value ?? false;
  const name = given?.value ? ofVault : ofOpenBao;
  const interval = given?.value ? given : reader.duration(name);
  if (name === ofVault) reader.ignored(ofOpenBao, `"${ofVault}" is set`);
  else if (!isOn) {
    reader.ignored(name, 'it needs "tls_auto_reload"');
    return undefined;
  }
  if (!interval?.value) return RELOAD_MS;
  if (interval.value < RELOAD_MS_MIN)
    reader.findings.warning(interval.place, `"${name}" is read as "${RELOAD_MS_MIN / 1000}s", the minimum`);
  return Math.min(Math.max(interval.value, RELOAD_MS_MIN), TIMER_MS_MAX);
}

/** Weak suites that Go knows. They are left out, and the others of a list still apply. */
const WEAK_SUITE =
  /^TLS_(?:RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(?:RC4_128|3DES_EDE_CBC|AES_(?:128|256)_(?:CBC|GCM))_SHA(?:256|384)?$/;

function readVersion(
  version: Positioned<string> | undefined,
  name: string,
  findings: Findings,
): Positioned<TlsVersion> | undefined {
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

function readSuites(list: Positioned<readonly string[]> | undefined, findings: Findings): string | undefined {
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
  if (names.length > 0) return names.join(':');
  if (list.value.length > 0 && list.value.every((suite) => SUITES_13.has(suite))) {
    findings.warning(
      list.place,
      '"tls_cipher_suites" has no effect: it selects only among the suites of TLS 1.2, which "tls_min_version" turns off',
    );
  }
  return undefined;
}
