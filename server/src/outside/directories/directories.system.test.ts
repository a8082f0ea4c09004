/** Against servers that break the protocol. tests/proof/ldap has the real ones. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { DirectorySession, DirectoryTarget } from '@holdfast/core/base/directories';
import { createDirectories } from './directories.ts';

const SEARCH = {
  base: 'o=a',
  scope: 'sub',
  filter: '(a=b)',
  attributes: [],
  aliases: 'never',
  pageSize: 1,
} as const;

const element = (tag: number, ...parts: readonly (Buffer | string)[]) => {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([tag, content.length]), content]);
};
const number = (tag: number, value: number) => element(tag, Buffer.from([value]));
const message = (id: number, ...parts: readonly Buffer[]) => element(0x30, number(2, id), ...parts);
const result = (tag: number, code = 0, diagnostic = '') =>
  element(tag, number(10, code), element(4), element(4, diagnostic));
const entry = (dn: string) => element(0x64, element(4, dn), element(0x30));
const page = (cookie: string) =>
  element(
    0xa0,
    element(
      0x30,
      element(4, '1.2.840.113556.1.4.319'),
      element(4, element(0x30, number(2, 0), element(4, cookie))),
    ),
  );

/** A server that answers its nth request with the nth reply, and closes the connection at a null. */
async function serve(t: TestContext, ...replies: readonly (Buffer | null)[]) {
  const [received, sockets]: [Buffer[], Socket[]] = [[], []];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    socket.on('data', (request: Buffer) => {
      const reply = replies[received.push(request) - 1];
      if (reply === null) socket.destroy();
      else if (reply !== undefined) socket.write(reply);
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const target: DirectoryTarget = {
    urls: [`ldap://127.0.0.1:${(server.address() as AddressInfo).port}`],
    startTls: false,
    tls: { ca: '', certificate: '', key: '', skipsVerify: true, minVersion: 'tls12', maxVersion: 'tls12' },
    connectMs: 20_000,
    requestMs: 20_000,
  };
  const session = <T>(
    work: (session: DirectorySession) => Promise<T>,
    more: Partial<DirectoryTarget> = {},
    signal = t.signal,
  ) => createDirectories().session({ ...target, ...more }, signal, work);
  return { received, sockets, session };
}

test('a malformed reply is a failure, and never a successful bind', async (t) => {
  for (const reply of [
    Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'),
    Buffer.from('3084ffffffff', 'hex'),
    Buffer.from('30847fffffff', 'hex'),
    message(1, element(0x61)),
    message(1, element(0x61, element(10), element(4), element(4))),
    message(1, result(0x67)),
    message(0, result(0x78, 52)),
    message(
      1,
      element(
        0x64,
        element(4, 'o=a'),
        element(0x30, element(0x30, element(4, 'a'), element(0x31, Buffer.from([4, 99])))),
      ),
    ),
  ]) {
    const { session } = await serve(t, reply);
    await assert.rejects(
      session(({ bind }) => bind('cn=a', 'pw')),
      { kind: 'lost' },
      reply.toString('hex'),
    );
  }
});

test('no password is sent empty, in clear after a failed StartTLS, on a new connection, or back in an error', async (t) => {
  for (const reply of [
    message(1, result(0x78, 2)),
    Buffer.concat([message(1, result(0x78)), message(2, result(0x61))]),
  ]) {
    const { session, received } = await serve(t, reply);
    await assert.rejects(
      session(({ bind }) => bind('cn=a', 'secret'), { startTls: true }),
      { kind: 'unreached' },
    );
    assert.ok(!Buffer.concat(received).includes('secret'));
  }
  const { session, received, sockets } = await serve(
    t,
    message(1, result(0x61, 49, 'secret is wrong')),
    null,
  );
  await session(async ({ bind }) => {
    await assert.rejects(bind('cn=a', ''), { kind: 'denied' });
    await assert.rejects(bind('EXTERNAL', 'secret'), {
      kind: 'denied',
      message: /49.*: \[password\] is wrong$/,
    });
    await assert.rejects(bind('cn=a', 'secret'), { kind: 'lost' });
    await assert.rejects(bind('cn=a', 'secret'), { kind: 'unreached' });
  });
  assert.deepEqual([received.length, sockets.length], [2, 1]);
});

test('a paged search continues after an empty page, and a partial result is a failure', async (t) => {
  const { session } = await serve(
    t,
    message(1, result(0x65), page('more')),
    Buffer.concat([message(2, entry('o=b')), message(2, result(0x65), page(''))]),
    Buffer.concat([message(3, entry('o=c')), message(3, result(0x65, 4))]),
  );
  await session(async ({ search }) => {
    assert.deepEqual(
      (await search(SEARCH)).map(({ dn }) => dn),
      ['o=b'],
    );
    await assert.rejects(search(SEARCH), { kind: 'refused', code: 4 });
    await assert.rejects(search({ ...SEARCH, filter: '(a' }), {
      kind: 'refused',
      message: /invalid search filter/,
    });
  });
});

test('a silent server ends at the timeout, or when the request is cancelled', async (t) => {
  const { session } = await serve(t);
  await assert.rejects(
    session(({ search }) => search(SEARCH), { requestMs: 1 }),
    /did not answer in time/,
  );
  await assert.rejects(
    session(async () => undefined, { startTls: true, connectMs: 20 }),
    { kind: 'unreached' },
  );
  const request = new AbortController();
  const cancelled = ({ search }: DirectorySession) => Promise.all([search(SEARCH), request.abort()]);
  await assert.rejects(session(cancelled, {}, request.signal), /cancelled/);
});
