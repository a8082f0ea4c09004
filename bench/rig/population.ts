/** The entities and tokens of data sets. Their keys are random, so they are written in transactions, and leave WAL entries. */
import { assert } from '@holdfast/core/base/assert';
import { newAlias, newEntity, saveEntity } from '@holdfast/core/model/identity/entity';
import { findMount } from '@holdfast/core/model/mounts/table';
import { putPolicy } from '@holdfast/core/model/policy/policies';
import { createToken, ROOT_TOKEN } from '@holdfast/core/model/tokens/create';
import type { BarrierControl } from '@holdfast/core/storage/barrier/barrier';
import type { Tx } from '@holdfast/core/storage/barrier/store';
import { TOKEN_TTL_MS } from './data-set.ts';
import { env } from './env.ts';
import { ENTITIES_PER_POLICY, entityIdOf, PEOPLE_MOUNT, personName, policyOf, teamName } from './people.ts';

const PER_TRANSACTION = 500;

type Write = (tx: Tx, n: number) => Promise<unknown>;

export async function populate(
  barrier: BarrierControl,
  kind: 'entities' | 'tokens',
  count: number,
  progress: (text: string) => void,
): Promise<void> {
  const write = kind === 'tokens' ? tokenWriter(barrier) : await entityWriter(barrier, count);
  for (let first = 0; first < count; first += PER_TRANSACTION) {
    progress(`${kind}: ${first} of ${count}`);
    await barrier.transact(async (tx) => {
      for (let n = first; n < Math.min(count, first + PER_TRANSACTION); n++) await write(tx, n);
    });
  }
}

function tokenWriter({ cipher }: BarrierControl): Write {
  const spec = {
    ...ROOT_TOKEN,
    policies: ['default'],
    path: 'auth/token/create-orphan',
    displayName: 'token',
    ttlMs: TOKEN_TTL_MS,
    renewable: true,
  };
  return (tx) => createToken(tx, { env, cipher }, spec);
}

async function entityWriter(barrier: BarrierControl, count: number): Promise<Write> {
  const found = await barrier.read((tx) => findMount(tx, `auth/${PEOPLE_MOUNT}/login`));
  assert(found !== undefined, 'the storage has no mount for the aliases');
  const policies = Math.ceil(count / ENTITIES_PER_POLICY);
  return async (tx, n) => {
    const [name, team] = [personName(n), teamName(n % policies)];
    if (n < policies) await putPolicy(tx, team, policyOf(team));
    const aliases = [newAlias(env, { mountAccessor: found.mount.accessor, name, local: false })];
    await saveEntity(tx, { ...newEntity(env, name, entityIdOf(n)), policies: [team], aliases }, undefined);
  };
}
