/**
 * Checks of `operator diagnose` for the certificates that a configuration names. A server would start with an expired one, but
 * its peers would refuse it.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { isCertificate, pem, pemBlocks, pemText } from '@holdfast/api/pem';
import { Fault } from '@holdfast/core/base/refusal';
import type { ServerConfig } from '../config/server-config.ts';
import { loadTls } from '../http/tls.ts';
import type { Check } from './check.ts';

/** As in Vault. */
const EXPIRY_WARNING_MS = 30 * 86_400_000;

/** Checks each listener's certificate chain and client CAs, and that a certificate is valid for the host of `api_addr`. */
export function checkListenerTls(check: Check, { listeners, apiAddr }: ServerConfig): void {
  const leaves: X509Certificate[] = [];
  for (const { address, endpoint, tls } of listeners) {
    if (tls === undefined) {
      if (endpoint.type === 'tcp') check.warn(`listener ${address}: TLS is disabled`);
      continue;
    }
    // Load with the time 0, so that expiry is not reported here. It is checked below for the whole chain.
    for (const warning of loadTls(tls, 0).warnings) check.warn(warning);
    leaves.push(...checkChain(check, tls.certFile).slice(0, 1));
    if (tls.clientCaFile !== undefined) checkBundle(check, tls.clientCaFile);
  }
  const url = URL.parse(apiAddr);
  if (url?.protocol !== 'https:' || leaves.length === 0) return;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (!leaves.some((leaf) => (isIP(host) ? leaf.checkIP(host) : leaf.checkHost(host))))
    check.warn(`no certificate is valid for ${host}, the host of "api_addr"`);
}

/** Checks the CA and client certificate files of etcd, the witness, hooks and `retry_join`. */
export function checkOutgoingCertificates(
  check: Check,
  { storage, witness, hooks = [] }: ServerConfig,
): void {
  const joins = storage.type === 'raft' ? storage.raft.retryJoin : [];
  const clients = [
    ...(storage.kind === 'etcd' ? [storage.tls] : []),
    ...(witness?.type === 'etcd' ? [witness.tls] : []),
    ...hooks.flatMap((hook) => (hook.type === 'http' ? [hook.tls] : [])),
    ...joins.map(({ tls }) => ({ caFile: tls.caCertFile, certFile: tls.clientCertFile })),
  ];
  const bundles = new Set(clients.flatMap(({ caFile }) => caFile || []));
  const chains = new Set(clients.flatMap(({ certFile }) => certFile || []));
  for (const file of bundles) checkBundle(check, file);
  for (const file of chains) checkChain(check, file);
  if (bundles.size + chains.size === 0) check.skip('retry_join, etcd and hooks name no certificate files');
}

function checkChain(check: Check, file: string): readonly X509Certificate[] {
  const chain = certificatesIn(file);
  for (const [at, certificate] of chain.entries()) {
    const name = nameOf(certificate, file);
    const problem = whyInvalid(certificate);
    if (problem !== undefined) check.fail(`${name} ${problem}`);
    else if (expiresSoon(certificate))
      check.warn(`${name} expires at ${certificate.validToDate.toISOString()}`);
    else if (at === 0) check.note(`${name} is valid until ${certificate.validToDate.toISOString()}`);
    const next = chain[at + 1];
    if (next !== undefined && !certificate.verify(next.publicKey))
      check.warn(`${name} was not issued by the next certificate in the file`);
  }
  return chain;
}

/** Checks a CA bundle, in which one valid CA may be enough. */
function checkBundle(check: Check, file: string): void {
  const authorities = certificatesIn(file);
  for (const authority of authorities) {
    const problem =
      whyInvalid(authority) ??
      (expiresSoon(authority) && `expires at ${authority.validToDate.toISOString()}`);
    if (problem) check.warn(`${nameOf(authority, file)} ${problem}`);
  }
  if (authorities.every(whyInvalid)) check.fail(`no certificate in ${file} is valid now`);
}

function certificatesIn(file: string): readonly X509Certificate[] {
  const blocks = pemBlocks(pemText(readFileSync(file), file)).filter(isCertificate);
  if (blocks.length === 0) throw new Fault(`${file} contains no PEM certificate`);
  return blocks.map(({ label, base64 }) => new X509Certificate(pem(label, base64)));
}

/** Node.js gives undefined for an empty subject. */
function nameOf({ subject = '' }: X509Certificate, file: string): string {
  return `certificate "${subject.replaceAll('\n', ', ')}" in ${file}`;
}

function whyInvalid({ validFromDate, validToDate }: X509Certificate): string | undefined {
  if (validToDate.getTime() <= Date.now()) return `expired at ${validToDate.toISOString()}`;
  return validFromDate.getTime() > Date.now()
    ? `is not valid before ${validFromDate.toISOString()}`
    : undefined;
}

function expiresSoon({ validToDate }: X509Certificate): boolean {
  return validToDate.getTime() - Date.now() < EXPIRY_WARNING_MS;
}
