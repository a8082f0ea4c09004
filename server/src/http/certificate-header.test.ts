import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concat, sameValue, toBase64 } from '@holdfast/core/base/bytes';
import { Refusal } from '@holdfast/core/base/refusal';
import { certify, chainPem, type TestCertificate } from '@holdfast/core/base/x509/testing/authority';
import { proxiedCertificates } from './certificate-header.ts';
import { listenerConfig } from './testing/edge.ts';

const ca = await certify('CN=ca', { authority: {} });
const own = await certify('CN=own', { issuer: ca });
const other = await certify('CN=other', { issuer: ca });

const UNREADABLE = '400 the header x-cert contains no certificate';
const ADDED =
  '400 the header x-cert has more than one client certificate: the proxy must replace this header, not add to it';

type Circumstances = {
  readonly settings?: Readonly<Record<string, unknown>>;
  readonly sender?: string;
  readonly isForwarded?: boolean;
  readonly headers?: Readonly<Record<string, readonly string[]>>;
};

/** The names of the certificates in these lines of the header, or the refusal. A `+` marks what may have been appended. */
function read(lines: string | readonly string[], circumstances: Circumstances = {}): string {
  const { settings, sender = '10.0.0.1', isForwarded = true, headers } = circumstances;
  const { forwardedFor } = listenerConfig({
    x_forwarded_for_authorized_addrs: '10.0.0.1',
    x_forwarded_for_client_cert_header: 'X-Cert',
    ...settings,
  });
  try {
    const found = proxiedCertificates(
      forwardedFor,
      { sender, isForwarded },
      { 'x-cert': [lines].flat(), ...headers },
    );
    const names = found?.certificates?.map((der, at) => {
      const name = [ca, own, other].find((one) => sameValue(one.der, der))?.name ?? '?';
      return found.appended?.includes(at) ? `+${name}` : name;
    });
    return names?.join(' ') ?? 'the handshake';
  } catch (error) {
    assert.ok(error instanceof Refusal);
    return `${error.status} ${error.message}`;
  }
}

const base64 = ({ der }: TestCertificate) => toBase64(der);
const escaped = (...holders: readonly TestCertificate[]) => encodeURIComponent(chainPem(...holders));
/** AWS leaves `+`, `=` and `/` as they are. */
const ofAws = (...holders: readonly TestCertificate[]) =>
  chainPem(...holders)
    .replaceAll(' ', '%20')
    .replaceAll('\n', '%0A');
const ofEnvoy = (holder: TestCertificate) =>
  `By=spiffe://mesh/secrets;Hash=${'0'.repeat(64)};Cert="${escaped(holder)}";Subject="${holder.name}";URI=`;

test("each proxy's format gives the client's certificate, and its issuers", () => {
  const rows: Readonly<Record<string, readonly [string, string]>> = {
    'nginx, Application Gateway': [escaped(own), 'CN=own'],
    'nginx, unfolded on the way': [own.pem.trim().replaceAll('\n', ' \t'), 'CN=own'],
    'form encoding': [escaped(own).replaceAll('%20', '+'), 'CN=own'],
    HAProxy: [base64(own), 'CN=own'],
    'HAProxy, quoted': [`"${base64(own)}"`, 'CN=own'],
    'HAProxy, ssl_c_chain_der': [toBase64(concat(own.der, ca.der)), 'CN=own CN=ca'],
    'HAProxy, no certificate': ['', ''],
    'HAProxy, both': [`${base64(own)},${toBase64(concat(ca.der, ca.der))}`, 'CN=own +CN=ca CN=ca'],
    Traefik: [`${base64(own)},${base64(ca)}`, 'CN=own +CN=ca'],
    'Traefik, escaped': [encodeURIComponent(`${base64(own)},${base64(ca)}`), 'CN=own CN=ca'],
    'AWS, verify': [ofAws(own), 'CN=own'],
    'AWS, passthrough': [ofAws(own, ca), 'CN=own CN=ca'],
    Google: [`:${base64(own)}:`, 'CN=own'],
    'Google, with the chain': [`:${base64(own)}:, :${base64(ca)}:`, 'CN=own +CN=ca'],
    'Google, no certificate': [',', ''],
    Envoy: [ofEnvoy(own), 'CN=own'],
    'Envoy, Chain': [`Hash=00;Chain="${escaped(own, ca)}"`, 'CN=own CN=ca'],
    'Envoy, both': [
      `hash=00;chain="${escaped(own, ca)}";cert="${escaped(own)}";DNS=a;DNS=b`,
      'CN=own CN=own CN=ca',
    ],
    'Istio, no Cert': ['By=spiffe://mesh/a;Hash=00;Subject="";URI=spiffe://mesh/b', ''],
  };
  for (const [proxy, [value, wanted]] of Object.entries(rows)) assert.equal(read(value), wanted, proxy);
});

test("of Envoy's elements only the last counts, whatever a client has put before it or into its subject", () => {
  const forged = ofEnvoy(other);
  const rows: readonly (readonly [string | readonly string[], string])[] = [
    [`${forged},${ofEnvoy(own)}`, 'CN=own'],
    [[forged, ofEnvoy(own)], 'CN=own'],
    [`${forged},By=spiffe://mesh/secrets;Hash=00`, ''],
    [`Cert="${escaped(own)}";Subject="CN=a\\",Cert=\\"${escaped(other)}\\";x\\\\"`, 'CN=own'],
    [`${forged};Subject=",${ofEnvoy(own)}`, UNREADABLE],
    [`${forged};Subject=",Hash=00`, UNREADABLE],
    [`${forged};Subject=",Hash=00;Subject=""`, UNREADABLE],
    [`${ofEnvoy(own)};Cert=${escaped(other)}`, UNREADABLE],
    [`${base64(other)},${ofEnvoy(own)}`, UNREADABLE],
    [`${forged},`, UNREADABLE],
    [[forged, base64(own)], UNREADABLE],
    [`Cert="${escaped(own)}";Chain="${escaped(other)}"`, ADDED],
  ];
  for (const [at, [value, wanted]] of rows.entries()) assert.equal(read(value), wanted, `row ${at}`);
});

test("a certificate that precedes the proxy's own value is refused, or that value is marked", () => {
  assert.equal(read([base64(other), base64(own)]), ADDED);
  assert.equal(read([base64(other), '']), ADDED);
  assert.equal(read(`${base64(other)}, ${base64(own)}`), ADDED);
  assert.equal(read(`${escaped(other, ca)},${escaped(own, ca)}`), ADDED);
  assert.equal(
    read(`${escaped(other, ca)},, ${escaped(ca, ca)},${base64(ca)}`),
    'CN=other CN=ca +CN=ca CN=ca +CN=ca',
  );
  assert.equal(read([base64(own), ...Array(32).fill(base64(ca))].join()), UNREADABLE);
});

test('the decoder Envoy admits no other format, and the other decoders change nothing', () => {
  const settings = { x_forwarded_for_client_cert_decoders: ['Envoy', 'PEM'] };
  assert.equal(read(ofEnvoy(own), { settings }), 'CN=own');
  assert.equal(read(escaped(own), { settings }), UNREADABLE);
  assert.equal(read([], { settings }), '');
  const ofVault = { x_forwarded_for_client_cert_header_decoders: 'URL,DER' };
  for (const value of [escaped(own), base64(own)]) assert.equal(read(value, { settings: ofVault }), 'CN=own');
});

test('Client-Cert-Chain adds issuers, and never a client', () => {
  const settings = { x_forwarded_for_client_cert_header: 'Client-Cert' };
  const chain = { 'client-cert-chain': [`:${base64(ca)}:`] };
  assert.equal(
    read([], { settings, headers: { ...chain, 'client-cert': [`:${base64(own)}:`] } }),
    'CN=own CN=ca',
  );
  assert.equal(read([], { settings, headers: chain }), '');
});

test('without X-Forwarded-For the header counts only on request, and only from a listed proxy', () => {
  const settings = {
    x_forwarded_for_client_cert_keep_not_forwarded: true,
    x_forwarded_for_client_cert_keep_unauthorized: true,
  };
  assert.equal(read(base64(own), { isForwarded: false }), 'the handshake');
  assert.equal(read(base64(own), { isForwarded: false, settings }), 'CN=own');
  assert.equal(read([], { isForwarded: false, settings }), 'the handshake');
  assert.equal(read(base64(own), { isForwarded: false, settings, sender: '10.0.0.2' }), 'the handshake');
});
