/** Tests path building with certificates that another library created. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../bytes.ts';
import { element, SEQUENCE } from '../der.ts';
import type { Libraries } from '../libraries.ts';
import { RecentlyUsed } from '../recently-used.ts';
import { testEnv } from '../testing/env.ts';
import { type Certificate, extensionText, readCertificate } from './certificate.ts';
import { clientChains } from './chain.ts';
import { writeSubject } from './names.ts';
import { CLIENT, certify, nameConstraints, SERVER, type TestCertificate } from './testing/authority.ts';
import { sequence, writeObjectId } from './write-values.ts';

const env = testEnv();

function read({ der }: TestCertificate): Certificate {
  const found = readCertificate(der);
  assert.ok(found);
  return found;
}

/** The names in each chain, or why there is none. */
async function chainNames(
  leaf: TestCertificate,
  others: readonly TestCertificate[],
  trusted: readonly TestCertificate[],
): Promise<unknown> {
  const { chains, wrong } = await clientChains(env, read(leaf), {
    others: others.map(read),
    trusted: trusted.map(read),
  });
  return wrong ?? chains.map((chain) => chain.map(({ subjectNames }) => subjectNames.commonName).join(' '));
}

/** `chainNames` of a new leaf, `CN=x`, with its issuer as the only intermediate. */
async function chainsBelow(issuer: TestCertificate, root: TestCertificate, options = {}): Promise<unknown> {
  return chainNames(await certify('CN=x', { issuer, ...options }), issuer === root ? [] : [issuer], [root]);
}

test('every field that logins need is parsed from a certificate', async () => {
  const issuer = await certify('CN=Root', { authority: { pathLength: 3 } });
  const holder = await certify('CN=first+CN=last,OU=ops,OU=dev', {
    issuer,
    dns: ['a.example'],
    emails: ['a@b.c'],
    uris: ['spiffe://x/y'],
    ips: ['10.0.0.1'],
    ocsp: 'http://ocsp.example/',
    extensions: { '1.2.840.1': element(0x0c, utf8('blå')), '1.2.3': Uint8Array.of(0x02, 1, 7) },
  });
  const certificate = read(holder);
  assert.deepEqual(certificate.subjectNames, {
    commonName: 'last',
    organizations: [],
    organizationalUnits: ['ops', 'dev'],
    serialNumber: '',
    userIds: [],
  });
  const { dnsNames, emailAddresses, uris, ipAddresses } = certificate.alternativeNames;
  assert.deepEqual(
    [dnsNames, emailAddresses, uris, ipAddresses.map((ip) => ip.join('.'))],
    [['a.example'], ['a@b.c'], ['spiffe://x/y'], ['10.0.0.1']],
  );
  assert.deepEqual(certificate.ocspServers, ['http://ocsp.example/']);
  assert.equal(certificate.serial, holder.serial);
  assert.deepEqual(certificate.extendedKeyUsages, [CLIENT]);
  assert.deepEqual(certificate.authorityKeyId, read(issuer).subjectKeyId);
  assert.equal(certificate.subjectKeyId.length, 20);
  const extension = (id: string) => certificate.extensions.get(id);
  assert.deepEqual(
    ['1.2.840.1', '1.2.3'].map((id) => extensionText(extension(id) ?? { critical: false, value: utf8('') })),
    ['blå', ''],
  );
  const root = read(issuer);
  assert.deepEqual([root.isAuthority, root.pathLengthMax, root.signsCertificates], [true, 3, true]);
  assert.deepEqual([certificate.isAuthority, certificate.signsCertificates], [false, false]);
});

test('only a complete certificate parses', async () => {
  const { der } = await certify('CN=x', { dns: ['a'] });
  for (let length = 0; length < der.length; length += 7) {
    assert.equal(readCertificate(der.subarray(0, length)), undefined);
  }
  for (let at = 0; at < der.length; at += 1) {
    // It may still parse, but must not throw.
    readCertificate(der.with(at, (der[at] ?? 0) ^ 0xff));
  }
  assert.equal(readCertificate(element(SEQUENCE)), undefined);
});

test('a chain needs its intermediates, and CAs that may sign', async () => {
  const root = await certify('CN=root', { authority: {} });
  const middle = await certify('CN=middle', { issuer: root, authority: { pathLength: 0 } });
  const leaf = await certify('CN=leaf', { issuer: middle });
  assert.deepEqual(await chainNames(leaf, [middle], [root]), ['leaf middle root']);
  assert.deepEqual(await chainNames(leaf, [], [root]), []);
  assert.deepEqual(await chainNames(leaf, [], [middle]), ['leaf middle']);
  assert.deepEqual(await chainNames(leaf, [], [leaf]), ['leaf']);
  assert.deepEqual(await chainNames(leaf, [middle, root], []), []);

  const low = await certify('CN=low', { issuer: middle, authority: {} });
  const deep = await certify('CN=deep', { issuer: low });
  assert.equal(
    await chainNames(deep, [low, middle], [root]),
    'too many intermediates for path length constraint',
  );
  const mute = await certify('CN=mute', { issuer: root, authority: { mayNotSign: true } });
  assert.equal(await chainsBelow(mute, root), 'invalid CA certificate');
  const person = await certify('CN=person', { issuer: root });
  assert.deepEqual(await chainsBelow(person, root), []);
  // The same name, and another key.
  const impostor = await certify('CN=root', { authority: {} });
  assert.deepEqual(await chainNames(await certify('CN=x', { issuer: impostor }), [], [root]), []);
});

test('every certificate in a chain must be within its validity period and allow client authentication', async () => {
  const now = env.clock.now();
  const root = await certify('CN=root', { authority: {} });
  const late = await certify('CN=late', { issuer: root, until: now - 60_000 });
  assert.equal(
    await chainNames(late, [], [root]),
    'certificate has expired or is not yet valid: current time 2024-01-01T00:00:00Z is after 2023-12-31T23:59:00Z',
  );
  const early = await certify('CN=early', { issuer: root, from: now + 60_000 });
  assert.match(String(await chainNames(early, [], [root])), /is before 2024-01-01T00:01:00Z/);
  const over = await certify('CN=over', { authority: {}, until: now - 60_000 });
  assert.match(String(await chainsBelow(over, over)), /has expired/);
  const usage = 'certificate specifies an incompatible key usage';
  assert.equal(
    await chainNames(await certify('CN=server', { issuer: root, usages: [SERVER] }), [], [root]),
    usage,
  );
  const servers = await certify('CN=servers', { issuer: root, authority: {}, usages: [SERVER] });
  assert.equal(await chainsBelow(servers, root), usage);
  const odd = await certify('CN=odd', {
    issuer: root,
    extensions: { '1.2.3': utf8('x') },
    critical: ['1.2.3'],
  });
  assert.equal(await chainNames(odd, [], [root]), 'unhandled critical extension');
});

test('a CA signs only for the names that its constraints permit', async () => {
  const dns = (name: string) => element(SEQUENCE, element(0x82, utf8(name)));
  const mail = (name: string) => element(SEQUENCE, element(0x81, utf8(name)));
  const uri = (name: string) => element(SEQUENCE, element(0x86, utf8(name)));
  const range = element(SEQUENCE, element(0x87, Uint8Array.of(10, 0, 0, 0, 255, 0, 0, 0)));
  const permitted = element(0xa0, dns('example.com'), mail('example.com'), uri('.example.com'), range);
  const excluded = element(0xa1, dns('secret.example.com'), mail('root@example.com'));
  const root = await certify('CN=root', {
    authority: {},
    extensions: { '2.5.29.30': element(SEQUENCE, permitted, excluded) },
    critical: ['2.5.29.30'],
  });
  const allowed = async (names: object) => Array.isArray(await chainsBelow(root, root, names));
  const good = [
    {},
    { dns: ['example.com', 'A.Example.com'] },
    { emails: ['ann@example.com'] },
    { uris: ['https://a.example.com/x'] },
    { ips: ['10.9.8.7'] },
  ];
  const bad = [
    { dns: ['example.org'] },
    { dns: ['notexample.com'] },
    { dns: ['a.example.com', 'x.secret.example.com'] },
    { emails: ['root@example.com'] },
    { emails: ['ann@example.org'] },
    { uris: ['https://example.com/'] },
    { uris: ['https://10.0.0.1/'] },
    { ips: ['11.0.0.1'] },
    { ips: ['::1'] },
  ];
  for (const names of good) assert.equal(await allowed(names), true, JSON.stringify(names));
  for (const names of bad) assert.equal(await allowed(names), false, JSON.stringify(names));
  assert.deepEqual(await chainNames(await certify('CN=john.doe', { issuer: root }), [], [root]), [
    'john.doe root',
  ]);
});

test('no spelling of a name evades an excluded subtree', async () => {
  const excluded = nameConstraints(
    'excluded',
    [0x82, 'bad.example.com'],
    [0x81, 'bad.example.com'],
    [0x86, 'bad.example.com'],
  );
  const root = await certify('CN=root', { authority: {} });
  const middle = await certify('CN=middle', { issuer: root, authority: {}, ...excluded });
  for (const [name, names, isAllowed] of [
    ['x', { dns: ['good.example.com', '*.good.example.com', '*.com', 'example.com'] }, true],
    ['x', { emails: ['a@example.com'], uris: ['spiffe://example.com/bad.example.com'] }, true],
    ['x', { dns: ['*.example.com'] }, false],
    ['x', { dns: ['b*.EXAMPLE.com'] }, false],
    ['x', { dns: ['*.bad.example.com'] }, false],
    ['x', { dns: ['bad.example.com.'] }, false],
    ['x', { emails: ['a@mail.bad.example.com'] }, false],
    ['x', { uris: ['spiffe://a@bad.example.com.:1/x'] }, false],
    ['x', { uris: ['spiffe://192.0.2.1/x'] }, false],
    ['x', { uris: ['spiffe://[2001:db8::1]/x'] }, false],
    ['x', { uris: ['spiffe://b%61d.example.com/x'] }, false],
    ['bad.example.com', {}, false],
    ['*.example.com', {}, false],
  ] as const) {
    const leaf = await certify(`CN=${name}`, { issuer: middle, ...names });
    for (const trusted of [root, middle]) {
      const found = await chainNames(leaf, [middle], [trusted]);
      if (isAllowed)
        assert.ok(Array.isArray(found) && found.length === 1, `${JSON.stringify(names)}: ${found}`);
      else assert.match(String(found), /not authorized to sign for this name/, JSON.stringify([name, names]));
    }
  }
});

test('a constraint on distinguished names is obeyed', async () => {
  const ours = nameConstraints('permitted', [0xa4, writeSubject({ organization: ['Ours'] })]);
  const root = await certify('CN=root', { authority: {}, ...ours });
  assert.deepEqual(await chainNames(await certify('O=Ours,CN=a', { issuer: root }), [], [root]), ['a root']);
  assert.match(
    String(await chainNames(await certify('O=Theirs,CN=a', { issuer: root }), [], [root])),
    /not authorized/,
  );
});

test('critical policy constraints are understood and obeyed', async () => {
  const root = await certify('CN=root', { authority: {} });
  const policy = (id: string) => ({ '2.5.29.32': sequence(sequence(writeObjectId(id))) });
  const middle = await certify('CN=middle', {
    issuer: root,
    authority: {},
    extensions: {
      ...policy('1.2.3'),
      '2.5.29.36': sequence(Uint8Array.of(0x80, 1, 0)),
      '2.5.29.54': Uint8Array.of(2, 1, 0),
    },
    critical: ['2.5.29.36', '2.5.29.54'],
  });
  const under = async (extensions = {}) => chainsBelow(middle, root, { extensions });
  assert.deepEqual(await under(policy('1.2.3')), ['x middle root']);
  for (const other of [{}, policy('1.2.4'), policy('2.5.29.32.0')])
    assert.equal(await under(other), 'no explicit policy');
});

test('of several paths in any order the valid one is found', async () => {
  const [root, stranger] = [
    await certify('CN=root', { authority: {} }),
    await certify('CN=stranger', { authority: {} }),
  ];
  const middle = await certify('CN=middle', { issuer: root, authority: {} });
  const twin = { keys: middle.keys, authority: {} };
  const deadEnds = [
    await certify('CN=middle', { ...twin, issuer: stranger }),
    await certify('CN=middle', { ...twin, issuer: root, until: env.clock.now() - 60_000 }),
    await certify('CN=stranger', { keys: stranger.keys, authority: {}, issuer: middle }),
    stranger,
  ];
  const leaf = await certify('CN=leaf', { issuer: middle });
  assert.deepEqual(await chainNames(leaf, [...deadEnds, middle], [root]), ['leaf middle root']);
  assert.match(String(await chainNames(leaf, deadEnds, [root])), /has expired/);
});

test('a certificate that OpenSSL leaves out of a path is in no chain', async () => {
  const root = await certify('CN=root', { authority: {} });
  const forger = await certify('CN=root', { authority: {} });
  // It has the name and the key id of the root, and a signature by another key.
  const forged = await certify('CN=root', {
    authority: {},
    issuer: { ...root, keys: { ...root.keys, privateKey: forger.keys.privateKey } },
    keys: root.keys,
  });
  assert.deepEqual(await chainNames(await certify('CN=x', { issuer: root }), [forged], [root]), ['x root']);
});

test('a signature with SHA-1 counts only on a trust anchor', async () => {
  const root = await certify('CN=root', { authority: {}, hash: 'SHA-1' });
  assert.deepEqual(await chainsBelow(root, root), ['x root']);
  assert.match(String(await chainsBelow(root, root, { hash: 'SHA-1' })), /too weak/);
});

test("a cached path gives OpenSSL's results: not beyond any validity period, nor for other bytes", async () => {
  const start = env.clock.now();
  const root = await certify('CN=Root', { authority: {} });
  const middle = await certify('CN=Middle', { issuer: root, authority: {}, until: start + 60_000 });
  const holder = await certify('CN=leaf', { issuer: middle });
  const forged = { ...holder, der: holder.der.with(-1, (holder.der.at(-1) ?? 0) ^ 1) };
  const { notBefore, notAfter } = read(middle);
  const valid = new RecentlyUsed<number>(10_000);
  for (const [leaf, trusted, time, chains, validations] of [
    [holder, [root], start, 1, 1],
    [holder, [root], notAfter - 1, 1, 0],
    [holder, [root], notAfter + 1000, 0, 1],
    [holder, [root], notBefore - 1000, 0, 1],
    [holder, [], start, 0, 0],
    [forged, [root], start, 0, 1],
    [forged, [root], start, 0, 1],
  ] as const) {
    let count = 0;
    const validatePath: Libraries['validatePath'] = (...input) => {
      count += 1;
      return env.libraries.validatePath(...input);
    };
    const then = {
      ...env,
      clock: { ...env.clock, now: () => time },
      libraries: { ...env.libraries, validatePath },
    };
    const pool = { others: [read(middle)], trusted: trusted.map(read) };
    const found = await clientChains(then, read(leaf), pool, valid);
    assert.deepEqual([found.chains.length, count], [chains, validations]);
    assert.deepEqual(found, await clientChains(then, read(leaf), pool));
  }
});
