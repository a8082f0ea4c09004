import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';
import { freePort } from '../../../tools/cluster/ports.ts';
import { clusterMaterial } from '../http/testing/nodes.ts';
import { systemEnv } from '../testing/system-env.ts';
import { credentials } from './credentials.ts';
import { clusterPort, type Service } from './port.ts';

type Call = { readonly port: number; readonly material: TlsMaterial; readonly session?: Buffer };

/** Returns the service's reply to a caller, or undefined if the caller is rejected. */
async function call(name: string, alpn: string, { port, material: shown, session }: Call) {
  let kept: Buffer | undefined;
  const socket = connect({
    host: '127.0.0.1',
    port,
    servername: name,
    ALPNProtocols: [alpn],
    checkServerIdentity: () => undefined,
    // Each service has a CA of its own, and it is the server that has to be strict here.
    rejectUnauthorized: false,
    ...credentials(shown),
    ...(session !== undefined && { session }),
  });
  socket.on('session', (ticket) => {
    kept = ticket;
  });
  let said: string | undefined;
  socket.on('data', (bytes) => {
    said = String(bytes);
  });
  await new Promise((resolve) => socket.on('error', () => undefined).on('close', resolve));
  return { said, session: kept };
}

const service = (name: string, alpn: string, own: TlsMaterial): Service => ({
  name,
  alpn,
  material: () => own,
  accept: (socket: TLSSocket) => socket.end(name),
});

test('each name is a separate service, with its own protocol, certificates and shutdown', async () => {
  const port = await freePort();
  const cluster = clusterPort([{ host: '127.0.0.1', port }], systemEnv().log);
  const [first, second] = [await clusterMaterial(), await clusterMaterial()];
  const one = await cluster.serve([service('one.internal', 'one', first)]);
  const two = await cluster.serve([service('two.internal', 'two', second)]);
  const said = async (name: string, alpn: string, shown: TlsMaterial) =>
    (await call(name, alpn, { port, material: shown })).said;
  assert.equal(await said('one.internal', 'one', first), 'one.internal');
  assert.equal(await said('two.internal', 'two', second), 'two.internal');
  assert.equal(await said('one.internal', 'one', second), undefined, 'a certificate of the other service');
  assert.equal(await said('one.internal', 'two', first), undefined, 'the protocol of the other service');
  assert.equal(await said('three.internal', 'one', first), undefined, 'a name that nobody has');
  await one.close();
  assert.equal(await said('one.internal', 'one', first), undefined, 'a service that ended');
  assert.equal(await said('two.internal', 'two', second), 'two.internal');
  await two.close();
  const again = await cluster.serve([service('one.internal', 'one', second)]);
  assert.equal(await said('one.internal', 'one', second), 'one.internal');
  await again.close();
});

test('a session of one service opens no other', async () => {
  const port = await freePort();
  const cluster = clusterPort([{ host: '127.0.0.1', port }], systemEnv().log);
  const [first, second] = [await clusterMaterial(), await clusterMaterial()];
  const listener = await cluster.serve([
    service('one.internal', 'one', first),
    service('two.internal', 'two', second),
  ]);
  const { said, session } = await call('one.internal', 'one', { port, material: first });
  assert.equal(said, 'one.internal');
  assert.ok(session !== undefined);
  const resumed = await call('two.internal', 'two', { port, material: first, session });
  assert.equal(resumed.said, undefined);
  await listener.close();
});

test('an address in use is a Fault, and nothing is left open', async () => {
  const port = await freePort();
  const binds = [{ host: '127.0.0.1', port }];
  const own = await clusterMaterial();
  const taken = await clusterPort(binds, systemEnv().log).serve([service('one.internal', 'one', own)]);
  const late = clusterPort(binds, systemEnv().log);
  await assert.rejects(
    late.serve([service('one.internal', 'one', own)]),
    /cluster port .*the address is in use/,
  );
  await taken.close();
  const listener = await late.serve([service('one.internal', 'one', own)]);
  assert.equal((await call('one.internal', 'one', { port, material: own })).said, 'one.internal');
  await listener.close();
});
