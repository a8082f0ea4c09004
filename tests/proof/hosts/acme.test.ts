/** Debian's lego gets certificates by each challenge. Its ports 80 and 443 and the DNS server of the test are on loopback. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomInt, X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { validation } from '@holdfast/server/outside/validation';
import { startSite } from '../../../tools/cluster/builder.ts';
import { needPrograms, needRoot } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';

const [A, TXT] = [1, 16];

/** Every name has one address of the loopback network. A file in the folder is the TXT record of its name. */
async function zone(t: TestContext) {
  needRoot('the challenges of ACME go to ports 80 and 443');
  const folder = scratchFolder(t, 'holdfast-acme-');
  const address = [127, randomInt(1, 255), randomInt(1, 255), randomInt(1, 255)];
  const recordOf = (type: number, file: string) => {
    if (type === A) return address;
    const text = type === TXT && existsSync(file) ? readFileSync(file) : undefined;
    return text && [text.length, ...text];
  };
  // RFC 1035, section 4.1.
  const server = createSocket('udp4', (query, from) => {
    let [name, at] = ['', 12];
    for (; query[at]; at += 1 + query.readUInt8(at))
      name += `${query.subarray(at + 1, at + 1 + query.readUInt8(at))}.`;
    const type = query.readUInt16BE(at + 1);
    const record = recordOf(type, join(folder, name.toLowerCase()));
    const head = [...query.subarray(0, 2), 0x85, 0x80, 0, 1, 0, record ? 1 : 0, 0, 0, 0, 0];
    const answer = record ? [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 0, 0, record.length, ...record] : [];
    server.send(Buffer.from([...head, ...query.subarray(12, at + 5), ...answer]), from.port, from.address);
  });
  await once(server.bind(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { folder, address: address.join('.'), resolver: `127.0.0.1:${server.address().port}` };
}

test('lego binds an external account, passes all three challenges, and renews and revokes after a restart', async (t) => {
  needPrograms('lego');
  const { folder, address, resolver } = await zone(t);
  const site = await startSite(t, 'acme');
  const path = `${site.node.address}/v1/pki`;
  await site.must('POST', 'sys/mounts/pki', { type: 'pki' });
  const root = await site.must('POST', 'pki/root/generate/internal', {
    common_name: 'Root CA',
    key_type: 'ec',
  });
  await site.must('POST', 'pki/config/cluster', { path });
  await site.must('POST', 'pki/config/acme', {
    enabled: true,
    dns_resolver: resolver,
    eab_policy: 'always-required',
  });
  const { id, key } = (await site.must('POST', 'pki/acme/new-eab')).data;
  writeFileSync(join(folder, 'publish'), '#!/bin/sh\nprintf %s "$3" > "$2"\n', { mode: 0o755 });
  const env = {
    PATH: process.env['PATH'],
    LEGO_CA_CERTIFICATES: site.node.tls.caFile,
    EXEC_PATH: './publish',
    EXEC_POLLING_INTERVAL: '1',
  };
  const account = `--server ${path}/acme/directory --email ops@example.test --accept-tos --eab --kid ${id} --hmac ${key}`;
  const lego = (words: string) =>
    promisify(execFile)('lego', `${account} ${words}`.split(' '), { cwd: folder, env, timeout: 90_000 });
  const saved = (name: string) =>
    new X509Certificate(readFileSync(join(folder, '.lego', 'certificates', `${name.replace('*', '_')}.crt`)));
  const ways = {
    'web.test': `--http --http.port ${address}:80`,
    'tls.test': `--tls --tls.port ${address}:443`,
    '*.dns.test': `--dns exec --dns.disable-cp --dns.resolvers ${resolver}`,
  };
  for (const [name, way] of Object.entries(ways)) {
    await lego(`--domains ${name} ${way} run`);
    assert.equal(saved(name).subjectAltName, `DNS:${name}`);
    assert.ok(saved(name).verify(new X509Certificate(root.data.certificate).publicKey));
  }
  const first = saved('web.test').serialNumber;
  await site.restart();
  await lego(`--domains web.test ${ways['web.test']} renew --days 99 --no-random-sleep`);
  const second = saved('web.test').serialNumber;
  assert.notEqual(second, first);
  await lego('--domains web.test revoke');
  assert.ok((await site.read(`pki/cert/${second}`)).revocation_time > 0);
});

test('fetching a challenge page follows redirects, and ends at a disallowed address, a loop, another port and a long page', async (t) => {
  const { address, resolver } = await zone(t);
  const moved: Record<string, string> = {
    '/moved': 'http://other.test/proof',
    '/loop': '/loop',
    '/port': 'http://other.test:81/',
  };
  const server = createServer(({ url = '', headers }, response) => {
    if (moved[url]) response.writeHead(302, { location: moved[url] });
    response.end(url === '/long' ? 'x'.repeat(600) : headers.host);
  });
  await once(server.listen(80, address), 'listening');
  t.after(() => server.close());
  const page = (path: string, claim: object = {}) =>
    validation.page({ host: 'web.test', resolver, permitted: [address], ...claim }, path, t.signal);
  for (const host of ['web.test', address, `::ffff:${address}`]) {
    for (const ranges of [{ permitted: [] }, { permitted: ['10.0.0.0/8'] }, { excluded: ['127.0.0.0/8'] }]) {
      await assert.rejects(page('/proof', { host, ...ranges }), /disallowed IP range/);
    }
  }
  assert.equal(await page('/moved'), 'other.test');
  await assert.rejects(page('/loop'), /redirects 10 times/);
  await assert.rejects(page('/port'), /ports 80 and 443/);
  await assert.rejects(page('/long'), /longer than/);
});
