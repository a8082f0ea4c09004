/** C9: certificates that are wrong, old, new, or revoked (R23). */
import { readFileSync } from 'node:fs';
import { connect } from 'node:tls';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { type TlsOptions, writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertNoComplaints, Broken, checkBoth, checkNothingLost } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import type { RelayedSite, World } from '../world.ts';

const DAY_MS = 86_400_000;

/** Gives `addSite` another certificate from the same CA, and reloads it with SIGHUP. */
async function renew(place: RelayedSite, options: TlsOptions = {}): Promise<void> {
  await writeTlsFiles(place.site.node.folder, { authority: place.site.node.tls.authority, ...options });
  place.site.node.signal('SIGHUP');
}

/** Serial number of the certificate that new connections see; undefined when there is no handshake. */
function servedSerial(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false, servername: 'localhost' });
    socket.once('secureConnect', () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once('error', () => resolve(undefined));
  });
}

export const tlsRotationScenario: Scenario = {
  name: 'tls-rotation',
  covers: 'C9',
  about: 'certificates are rotated under load: no request fails; an expired one is refused by clients alone',
  rounds: 5,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, { name: `tls-${world.seed}` });
    await load.reach(10);
    let handshakes = 0;
    for (let i = 0; i < rounds; i++) {
      const before = await servedSerial(a.site.node.apiPort);
      await renew(a);
      await until('the new certificate is served', async () => {
        // Each call is a connection of its own, checked against the CA.
        await a.site.must('GET', 'sys/health');
        handshakes += 1;
        return (await servedSerial(a.site.node.apiPort)) !== before;
      });
      await load.reach(10);
      world.tally.cycles += 1;
    }
    const past = Date.now();
    const before = await servedSerial(a.site.node.apiPort);
    await renew(a, { notBefore: past - 2 * DAY_MS, notAfter: past - DAY_MS });
    const refused = await until('clients notice', async () => {
      const answer = await a.site.call('GET', 'sys/health').catch((error: Error) => error);
      return answer instanceof Error ? answer : undefined;
    });
    // Connected clients and the DR secondary need no new handshake there.
    await load.reach(10);
    if (!/expired/i.test(refused.message)) throw new Broken(`clients were told: ${refused.message}`);
    await renew(a);
    await until(
      'a good certificate is served',
      async () => (await servedSerial(a.site.node.apiPort)) !== before,
    );
    await until('clients are back', async () => (await a.site.statusOf('sys/health').catch(() => 0)) === 200);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} requests failed during rotations`);
    await checkBoth(world, a.site, b.site, history);
    return `${handshakes} handshakes without a failure; an expired certificate was refused by new clients alone`;
  },
};

/** Returns what an unauthenticated peer gets from the cluster port. */
function knock(world: World, place: RelayedSite, options: object): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({
      host: '127.0.0.1',
      port: place.site.node.clusterPort,
      rejectUnauthorized: false,
      ALPNProtocols: ['holdfast-dr/1'],
      ...options,
    });
    world.after(async () => {
      socket.destroy();
    });
    socket.once('error', (error) => resolve(`refused: ${error.message}`));
    socket.once('data', () => resolve('answered'));
    socket.once('close', () => resolve('closed'));
    socket.once('secureConnect', () => socket.write(Buffer.alloc(64)));
  });
}

export const tlsStrangersScenario: Scenario = {
  name: 'tls-strangers',
  covers: 'C9 R23 R14',
  about: 'a wrong authority at enable, strangers at the cluster port, a revoked secondary and its old token',
  rounds: 1,
  async run(world) {
    const a = await world.addSite('a');
    const b = await world.addSite('b');
    await a.site.mountSecrets();
    await b.site.mountSecrets();
    await b.site.put('own', 'of b');
    const token = await a.site.activationToken('first');
    const wrong = await b.site.call('POST', 'sys/replication/dr/secondary/enable', {
      token,
      ca_file: b.site.node.tls.caFile,
    });
    if (wrong.status !== 400) throw new Broken(`a wrong authority was answered with ${wrong.status}`);
    const kept = await b.site.call('GET', 'secret/data/own');
    if (kept.status !== 200) throw new Broken('a refused enable changed the cluster');
    const used = await a.site.activationToken('second');
    const enable = { token: used, ca_file: a.site.node.tls.caFile };
    await b.site.must('POST', 'sys/replication/dr/secondary/enable', enable);
    b.site.useKeysOf(a.site);
    await settled(a.site, b.site);

    const strangerFiles = await writeTlsFiles(world.folder('stranger'));
    const knocks = await Promise.all([
      knock(world, a, {}),
      knock(world, a, {
        cert: readFileSync(strangerFiles.certFile),
        key: readFileSync(strangerFiles.keyFile),
      }),
      knock(world, a, { maxVersion: 'TLSv1.2' }),
    ]);
    assertNoComplaints(
      knocks.filter((word) => word === 'answered').map(() => 'a stranger was answered on the cluster port'),
    );

    const history = world.history();
    const load = startLoad(world, a, history, world.seed, {
      name: `strangers-${world.seed}`,
      clients: 1,
    });
    await load.reach(10);
    const begun = performance.now();
    await a.site.must('POST', 'sys/replication/dr/primary/revoke-secondary', { id: 'second' });
    await until('the link is cut', async () => (await b.site.drStatus()).connection_state !== 'ready');
    const cut = Math.round(performance.now() - begun);
    const known = (await a.site.drStatus()).last_wal;
    await load.reach(10);
    // It reconnects, and is told why it is refused.
    const status: AnyJson = await until('the revoked secondary was refused', async () => {
      const seen = await b.site.drStatus();
      return /revoked|not known/.test(seen.last_error ?? '') ? seen : undefined;
    });
    if (status.last_wal > known)
      throw new Broken(`a revoked secondary went on to ${status.last_wal}, behind ${known}`);
    const again = await b.site.tryOperation(
      'sys/replication/dr/secondary/update-primary',
      await b.site.operationToken(),
      enable,
    );
    if (again.status < 400) throw new Broken(`an old activation token was taken: ${again.status}`);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} writes failed meanwhile`);
    await checkNothingLost(world, a.site, history);
    world.tally.cycles += 2 + knocks.length;
    return `wrong authority refused without a trace, ${knocks.length} strangers kept out, revoked link cut after ${cut} ms`;
  },
};
