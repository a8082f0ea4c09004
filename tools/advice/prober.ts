/** The doctor's view of a world: every address leads to the primary. */
import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import type { AnyJson } from '../cluster/api.ts';
import { primary } from './clusters.ts';
import type { World } from './world.ts';

const ROUTE = { addresses: ['192.0.2.1'], connectMs: 1 };

export async function prober(world: World): Promise<void> {
  world.deps.prober = {
    traceApi: async () => ROUTE,
    async traceCluster(_address, alpn) {
      const shown = new X509Certificate(
        world.network.certificateAt('frankfurt.test:8201', alpn) ?? assert.fail(`nothing speaks ${alpn}`),
      );
      const handshake = {
        protocol: 'TLSv1.3',
        alpn,
        subject: shown.subject.replace('CN=', ''),
        issuer: shown.issuer.replace('CN=', ''),
        names: '',
        pin: createHash('sha256')
          .update(shown.publicKey.export({ type: 'spki', format: 'der' }))
          .digest('hex'),
        notBefore: shown.validFromDate.getTime(),
        notAfter: shown.validToDate.getTime(),
        distrust: undefined,
      };
      return { ...ROUTE, handshake };
    },
    async read(_access, path, token = '') {
      const { address } = await world.once(primary);
      const response = await fetch(`${address}/v1/${path}`, { headers: { 'x-vault-token': token } });
      const body: AnyJson = await response.json();
      return { status: response.status, body, via: '' };
    },
  };
}
