/** Finalizes orders, hands out their certificates, and revokes them (RFC 8555, sections 7.4 and 7.6). */

import { EMPTY, equalConstantTime, fromBase64, toHex } from '../../../../base/bytes.ts';
import { addressBytes } from '../../../../base/cidr.ts';
import { type StepMeter, stepMeter } from '../../../../base/step-meter.ts';
import { rfc3339 } from '../../../../base/time.ts';
import { readCertificate } from '../../../../base/x509/certificate.ts';
import type { SigningRequest } from '../../../../base/x509/signing-request.ts';
import type { Response } from '../../../../model/logical/request.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { allowsCommonName } from '../allowed-names.ts';
import { authorityFor } from '../authority.ts';
import { chainDers, chainOf, findIssuer, getCatalog } from '../catalog.ts';
import { checkedRequest } from '../csr.ts';
import { PEM_CERTIFICATES, pemOf, rawResponse, serialHex } from '../encoding.ts';
import { planLeaf } from '../leaf.ts';
import { lifetimeOf } from '../lifetime.ts';
import type { CertificateFields } from '../naming.ts';
import { revokeCertificate } from '../revocation.ts';
import { storeSupplied } from '../revoke.ts';
import type { Role } from '../role.ts';
import { getCertificate, getRevocation } from '../stored.ts';
import { textAt } from './jws.ts';
import { asAccount, type Message } from './message.ts';
import { orderResponse, orderStatus, ownOrder } from './orders.ts';
import { problem, refusedAs } from './problem.ts';
import { type Account, type Identifier, type Order, ownerKey, putAccount, putOrder } from './records.ts';

/** RFC 5280, appendix A. */
const COMMON_NAME_LENGTH_MAX = 64;

function comparable(name: string): string {
  const address = addressBytes(name);
  return address === undefined ? `dns ${name.toLowerCase()}` : `ip ${toHex(address)}`;
}

/** Builds the certificate request. The names come from the order, and the CSR must request exactly these. */
function certificateRequestOf(
  order: Order,
  csr: SigningRequest,
  role: Role,
  spend: StepMeter,
): CertificateFields {
  const ordered = order.authorizations.map(({ identifier }) => identifier);
  const { dnsNames, ipAddresses, emailAddresses, uris } = csr.alternativeNames;
  const { commonName } = csr.subjectNames;
  const requested = new Set([
    ...[...dnsNames, ...(commonName ? [commonName] : [])].map(comparable),
    ...ipAddresses.map((address) => `ip ${toHex(address)}`),
  ]);
  const validated = new Set(ordered.map(({ value }) => comparable(value)));
  if (
    requested.size !== validated.size ||
    !requested.isSubsetOf(validated) ||
    emailAddresses.length + uris.length + csr.otherNames.length > 0
  )
    throw problem('badCSR', 'the CSR must name the identifiers of the order, and nothing else');
  const valuesOf = (wanted: Identifier['type']) =>
    ordered.filter(({ type }) => type === wanted).map(({ value }) => value);
  const fitting = valuesOf('dns').filter(
    (name) => name.length <= COMMON_NAME_LENGTH_MAX && allowsCommonName(role, name, spend),
  );
  return {
    common_name: fitting.find((name) => name === commonName.toLowerCase()) ?? fitting[0],
    alt_names: valuesOf('dns'),
    ip_sans: valuesOf('ip'),
  };
}

export function finalizeOrder(message: Message): Promise<Response> {
  const { times, directory, payload, fields } = message;
  const { env } = times;
  return asAccount(message, async (view, account) => {
    const old = await ownOrder(view, account, fields.order_id);
    const status = orderStatus(env, old);
    if (status !== 'ready')
      throw problem('orderNotReady', `order is status ${status}, needs to be in ready state`);
    const csr = await checkedRequest(env, fromBase64(textAt(payload, 'csr')) ?? EMPTY, directory.role).catch(
      refusedAs('badCSR'),
    );
    if (equalConstantTime(csr.publicKey, message.key.publicKey))
      throw problem('badCSR', 'certificate public key must not match account key');
    const end = Math.min(
      lifetimeOf(times, directory.role, {}).notAfter,
      env.clock.now() + directory.config.max_ttl,
    );
    const role = { ...directory.role, require_cn: false, not_after: rfc3339(end) };
    const context = { ...times, view, instance: message.external.instance };
    const authority = await authorityFor(context, directory.issuerId);
    const sign = await planLeaf(
      context,
      {
        role,
        authority,
        wish: certificateRequestOf(old, csr, role, stepMeter(message.charge)),
        key: csr.key,
        isLenient: true,
      },
      message.charge,
    ).catch(refusedAs('badCSR'));
    const { serial, notAfter } = await sign(csr.publicKey).catch(refusedAs('rejectedIdentifier'));
    const order = { ...old, issued: { serial, notAfter, issuerId: directory.issuerId } };
    putOrder(view, order);
    putAccount(view, { ...account, activeTime: Math.max(account.activeTime, notAfter) });
    return orderResponse(message, order);
  });
}

export function orderedCertificate(message: Message): Promise<Response> {
  return asAccount(message, async (view, account) => {
    const { issued } = await ownOrder(view, account, message.fields.order_id);
    const certificate = await getCertificate(view, issued?.serial);
    if (!issued || !certificate) throw problem('orderNotReady', 'the order has no certificate');
    const catalog = await getCatalog(view);
    const issuer = findIssuer(catalog, issued.issuerId);
    const chain = await chainDers(view, issuer ? chainOf(catalog, issuer) : []);
    return rawResponse(
      PEM_CERTIFICATES,
      [certificate.der, ...chain].map((der) => `${pemOf(der)}\n`).join(''),
    );
  });
}

/** The reason codes of RFC 5280, 5.3.1 that revoke a certificate permanently. CRLs here include no reason. */
const REASONS: readonly unknown[] = [0, 1, 2, 3, 4, 5, 9, 10];

/** Revokes a certificate, authorized by the account that ordered it or by its own key. */
export function revokeOrdered(message: Message): Promise<Response> {
  const { external, payload, key, accountId } = message;
  const revoke = async (view: Tx, account?: Account): Promise<Response> => {
    const given = readCertificate(fromBase64(textAt(payload, 'certificate')) ?? EMPTY);
    if (given === undefined) throw problem('malformed', '"certificate" must be DER in base64url');
    if (!REASONS.includes(payload?.['reason'] ?? 0))
      throw problem('badRevocationReason', `the reason must be one of ${REASONS.join(', ')}`);
    const context = { view, env: external.env };
    const certificate = await storeSupplied(context, given);
    const serial = serialHex(certificate.serial);
    const isOwner = account
      ? (await view.get(ownerKey(account.id, serial))) !== undefined
      : equalConstantTime(key.publicKey, certificate.publicKey);
    if (!isOwner)
      throw problem(
        'unauthorized',
        'only the account that ordered a certificate, or its own key, can revoke it',
        403,
      );
    if (await getRevocation(view, serial))
      throw problem('alreadyRevoked', 'the certificate is already revoked');
    const { data } = await revokeCertificate(context, certificate);
    if (!data) throw problem('malformed', 'refusing to revoke expired certificate');
    return { bare: data };
  };
  return accountId === undefined ? external.write((view) => revoke(view)) : asAccount(message, revoke);
}
