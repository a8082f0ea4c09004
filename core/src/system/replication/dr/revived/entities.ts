/** Entities that a former primary disabled or deleted. Either ends all their tokens, without a revocation. */
import { text } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import { deleteEntity, type Entity, getEntity, saveEntity } from '../../../../identity/entity.ts';
import { ENTITIES, mergedKey } from '../../../../identity/keys.ts';
import type { LogRecord } from '../../../../ledger/ledger.ts';
import type { FindRevived } from '../../../../logical/lost-writes.ts';
import { nameOfEntity } from '../put-back/of-identity.ts';

export class EndedEntities {
  /** A merge deletes an entity too, and its tokens live on. */
  readonly #merged = new Set<string>();

  see({ ops }: LogRecord): void {
    for (const { key, value } of ops) {
      if (key.startsWith(mergedKey('')) && value !== undefined) this.#merged.add(key);
    }
  }

  readonly revived: FindRevived = async ({ tx, env, untouched }, key, stored) => {
    const id = key.slice(ENTITIES.length);
    const lost: Entity | undefined = stored && JSON.parse(text(stored));
    const ended = lost === undefined ? !this.#merged.has(mergedKey(id)) : lost.disabled;
    const here = ended && untouched ? await getEntity(tx, id) : undefined;
    if (here === undefined || here.disabled) return undefined;
    return {
      kind: 'entity',
      name: nameOfEntity(here),
      path: `identity/entity/id/${id}`,
      revoke: () =>
        lost === undefined
          ? deleteEntity(tx, here, paceOf(env))
          : saveEntity(tx, { ...here, disabled: true, lastUpdateTime: lost.lastUpdateTime }, here),
    };
  };
}
