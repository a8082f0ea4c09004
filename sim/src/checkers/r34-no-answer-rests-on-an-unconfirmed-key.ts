import type { Json, Request } from '@holdfast/core/model/logical/request';
import { KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { dataOf, type Reply, succeeded, warningsOf } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { Invariant } from './checker.ts';
import { activeTermIn, lastWrite, watchHolders } from './key-facts.ts';

export const R34: Invariant = {
  id: 'R34',
  sentence:
    'In synchronous mode no response depends on a key that the secondaries lack; otherwise writing such a key warns, and readiness names it.',
  watch(world) {
    if (!world.scenario.keys) return {};
    const wanted = world.scenario.safety?.durability ?? 0;
    const { committed, besides } = watchHolders(world);
    /** The record of each rotation of the keyring, by its machine and term. */
    const rotations = new Map<string, Fact | undefined>();

    /** The term that each machine has last rotated to. */
    const newest = new Map<string, number>();

    /** The record with the key that an answer rests on. */
    function keyOf(machine: Machine, { path }: Request, reply: Reply): Fact | undefined {
      const [, version] = /^vault:v(\d+):/.exec(String(dataOf(reply)['ciphertext'])) ?? [];
      if (version !== undefined)
        return lastWrite(world, machine, `kv:version/${path.split('/').at(-1)}/${version}`);
      const token = reply.kind === 'answered' && (reply.body['auth'] as Json | undefined)?.['client_token'];
      if (typeof token !== 'string' || !token.startsWith('hvb.')) return undefined;
      return rotations.get(`${machine.name} ${Buffer.from(token.slice(4), 'base64url').readUInt32BE()}`);
    }

    function checkAsynchronous(machine: Machine, { path }: Request, reply: Reply): void {
      const keyring = lastWrite(world, machine, KEYRING_KEY);
      // A promoted cluster has no secondary to wait for.
      if (world.possible(machine, ['failover']).length > 0 || besides(machine, keyring) > 0) return;
      if (path === 'sys/rotate' && warningsOf(reply).length === 0)
        world.violate('R34', `${machine.name} alone has its new keyring, and does not warn`);
      if (path.endsWith('/verdict') && !JSON.stringify(dataOf(reply)).includes('"subject":"sys/rotate"'))
        world.violate('R34', `${machine.name} alone has its new keyring, and its readiness does not name it`);
    }

    return {
      sealed(machine, _key, _nonce, aad, plaintext) {
        const term = activeTermIn(aad, plaintext);
        if (term !== undefined) newest.set(machine.name, term);
      },
      committed(commit) {
        committed(commit);
        for (const fact of commit.fresh) {
          if (!fact.record.ops.some(({ key }) => key === KEYRING_KEY)) continue;
          rotations.set(`${fact.origin} ${newest.get(fact.origin)}`, fact);
        }
      },
      answered(machine, request, reply) {
        if (!succeeded(reply) || machine.vault?.core.replication.drMode() !== 'primary') return;
        if (wanted === 0) return checkAsynchronous(machine, request, reply);
        const fact = keyOf(machine, request, reply);
        if (fact !== undefined && besides(machine, fact) < wanted)
          world.violate(
            'R34',
            `${machine.name} answered ${request.path} with the key of record ${fact.index}, which too few have`,
          );
      },
    };
  },
};
