/** Certificates a second: beside OpenBao, and in a mount that holds many. */
import { chosen, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { grow } from '../rig/growth.ts';
import { callsOf, load } from '../rig/load.ts';
import { peerOf, Server } from '../rig/server.ts';
import { inTurns } from '../rig/turns.ts';

const WISH = { common_name: 'web.example.com' };

/** Mounts `ec/` and `rsa/`, with the roles `stored` and `unstored`. */
async function withAuthorities(server: Server): Promise<Server> {
  const { client } = server;
  for (const key_type of ['ec', 'rsa']) {
    const role = { key_type, allowed_domains: 'example.com', allow_subdomains: true, ttl: '24h' };
    await client.call('POST', `sys/mounts/${key_type}`, { type: 'pki' });
    await client.call('POST', `${key_type}/root/generate/internal`, { common_name: 'Root CA', key_type });
    await client.call('POST', `${key_type}/roles/stored`, role);
    await client.call('POST', `${key_type}/roles/unstored`, { ...role, no_store: true });
  }
  return server;
}

const posts = (path: string, body: object = WISH) => [{ path, body: JSON.stringify(body) }];

export const certificates = measurement({
  about: 'issuing and signing certificates, beside OpenBao',
  sizes: { connections: 32, seconds: 2, rounds: 3 },
  prepare: peerOf,
  async measure(run, { rounds, ...sizes }) {
    const peer = peerOf(run);
    const ours = await withAuthorities(await Server.withSecrets(run, 1));
    const theirs = peer && {
      ...peer,
      server: await withAuthorities(await Server.withSecrets(run, 1, { peer })),
    };
    const signing = async (key_type: string) => {
      const { data } = await ours.client.json('POST', 'ec/intermediate/generate/internal', {
        ...WISH,
        key_type,
      });
      return posts(`${key_type}/sign/stored`, { csr: data.csr });
    };
    const cases = chosen(run, [
      { ...sizes, name: 'issue P-256, stored', calls: posts('ec/issue/stored') },
      { ...sizes, name: 'issue P-256, no_store', calls: posts('ec/issue/unstored') },
      { ...sizes, name: 'sign P-256, stored', calls: await signing('ec') },
      { ...sizes, name: 'sign RSA-2048, stored', calls: await signing('rsa') },
      {
        name: 'issue RSA-2048, stored',
        calls: posts('rsa/issue/stored'),
        connections: 2,
        seconds: sizes.seconds + 5,
      },
    ]);
    for (const { name, ...asked } of cases) {
      const on = (server: Server) => () => load(run, server, asked);
      await contest(run, {
        name,
        rounds,
        ours: on(ours),
        other: theirs && { ...theirs, turn: on(theirs.server) },
        target: atLeast(1, 'ratio'),
      });
    }
  },
});

export const storedCertificates = measurement({
  about: 'issuing and reading with many stored certificates, beside a server with few, and a CRL of a tenth',
  sizes: { certificates: 100_000, connections: 32, seconds: 3, rounds: 3 },
  async measure(run, { certificates, rounds, ...sizes }) {
    const side = async () => {
      const server = await withAuthorities(await Server.withSecrets(run, 1));
      const serials: string[] = [];
      const add = async () => {
        const { serial_number } = (await server.client.json('POST', 'ec/issue/stored', WISH)).data;
        if (serials.push(serial_number) % 10 === 0)
          await server.client.call('POST', 'ec/revoke', { serial_number });
      };
      return {
        server,
        add,
        issue: () => load(run, server, { ...sizes, calls: posts('ec/issue/stored') }),
        read: () =>
          load(run, server, {
            ...sizes,
            calls: callsOf(serials.length, (n) => ({ path: `ec/cert/${serials[n]}` })),
          }),
      };
    };
    const [many, few] = [await side(), await side()];
    await grow(run, many.server, certificates, many.add);
    await few.server.client.many(100, few.add);
    for (const kind of ['read', 'issue'] as const) {
      await contest(run, {
        name: `${kind} a certificate`,
        rounds,
        ours: many[kind],
        other: { name: 'with few', turn: few[kind] },
      });
    }
    const rebuild = async () => {
      const begun = performance.now();
      await many.server.client.call('GET', 'ec/crl/rotate');
      return { ms: performance.now() - begun };
    };
    (await inTurns(run, rounds, rebuild, undefined))('ms', 'new CRL with each tenth certificate', 'ms');
  },
});
