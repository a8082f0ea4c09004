/** Certificates a second, beside OpenBao. */
import { chosen, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { addCa, CERTIFICATE_REQUEST } from '../rig/certificates.ts';
import { contest } from '../rig/contest.ts';
import { load } from '../rig/load.ts';
import { peerOf, Server } from '../rig/server.ts';

const KEYS = {
  'P-256': { key_type: 'ec', key_bits: 256 },
  'P-384': { key_type: 'ec', key_bits: 384 },
  'P-521': { key_type: 'ec', key_bits: 521 },
  Ed25519: { key_type: 'ed25519' },
  'RSA-2048': { key_type: 'rsa', key_bits: 2048 },
};

const CASES = [
  ...Object.entries(KEYS).flatMap(([kind, key]) =>
    ['issue', 'sign'].map((verb) => ({ name: `${verb} ${kind}, stored`, key, verb, role: 'stored' })),
  ),
  { name: 'issue P-256, no_store', key: KEYS['P-256'], verb: 'issue', role: 'unstored' },
];

export const certificates = measurement({
  about: 'issuing and signing certificates with each type of key, beside OpenBao',
  sizes: { connections: 32, seconds: 2, rounds: 3 },
  prepare: (run) => peerOf(run),
  async measure(run, { rounds, ...sizes }) {
    const peer = peerOf(run);
    const ours = await Server.withSecrets(run, 1);
    const theirs = peer && { ...peer, server: await Server.withSecrets(run, 1, { peer }) };
    for (const [at, { name, key, verb, role }] of chosen(run, CASES).entries()) {
      const mount = `pki-${at}`;
      for (const server of [ours, theirs?.server]) if (server) await addCa(server, mount, key);
      const { csr } = (
        await ours.client.json('POST', `${mount}/intermediate/generate/exported`, {
          ...CERTIFICATE_REQUEST,
          ...key,
        })
      ).data;
      const calls = [
        {
          path: `${mount}/${verb}/${role}`,
          body: JSON.stringify(verb === 'sign' ? { csr } : CERTIFICATE_REQUEST),
        },
      ];
      const seeksPrimes = verb === 'issue' && key.key_type === 'rsa';
      const asked = { calls, ...(seeksPrimes ? { connections: 2, seconds: sizes.seconds + 5 } : sizes) };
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
