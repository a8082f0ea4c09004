/**
 * Converts entities and their aliases from Vault or OpenBao. Each item is one of 256 storage buckets. An entity's local aliases
 * are in the bucket with the same number in another folder. An earlier entity with the same alias is merged into the later one,
 * which is its successor. An entity whose name cannot be made unique safely is disabled, and reported as closed.
 */
import type { Decoded } from '@holdfast/api/protobuf';
import type { Bytes } from '../../../base/bytes.ts';
import { namespaceId } from '../../../base/namespace.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import { type Entity, saveEntity } from '../../../model/identity/entity.ts';
import { entityKey } from '../../../model/identity/keys.ts';
import { idOf } from '../../../requests/system/import/given.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { messageOf } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { admitAlias, disableEntity, freeName } from './duplicates.ts';
import { mergedWith, successorOf, takeDuplicates } from './merges.ts';
import {
  type ALIAS,
  BUCKET_FOLDERS,
  ENTITY,
  LOCAL_ALIASES,
  metadataOf,
  timesOf,
  unpack,
} from './messages.ts';
import { convertSecrets } from './mfa-secrets.ts';

export const ENTITY_SECTIONS: readonly Section[] = [
  { entries: BUCKET_FOLDERS.Entity, convert: convertBucket },
  { entries: BUCKET_FOLDERS.LocalAliases, skipped: 'local aliases are read with their entities' },
];

const EXCLUDED =
  'the user of an excluded entity gets a new one at the next login: it is not disabled, and has no policies, internal groups or MFA secrets';

async function convertBucket(item: Item): Promise<void> {
  const local = await unpack(item.env, await item.source.get(BUCKET_FOLDERS.LocalAliases + item.name));
  for (const [id, message] of await unpack(item.env, item.value)) {
    const path = `entity/id/${id}`;
    if (item.isExcluded(path)) item.note('entity', EXCLUDED);
    else await item.part(path, () => convertEntity(item, messageOf(ENTITY, message), local.get(id)));
  }
}

async function convertEntity(
  item: Item,
  stored: Decoded<typeof ENTITY>,
  local: Bytes | undefined,
): Promise<void> {
  const namespace = stored.namespace || 'root';
  if (item.namespaceOf(namespace) === undefined) return;
  if (namespace !== namespaceId(item.tx.namespace))
    throw new Unconvertible('it is stored outside its namespace');
  const aliases = [...stored.aliases, ...(local ? messageOf(LOCAL_ALIASES, local).aliases : [])];
  if (stored.externalId || aliases.some(({ externalId, issuer }) => externalId || issuer))
    item.note('entity', 'entities and aliases are restored without external_id and issuer');
  const id = idOf(stored.id);
  if ((await item.tx.get(entityKey(id))) !== undefined || (await successorOf(item, id)) !== id)
    throw new Unconvertible('two entities have this ID');
  const duplicates = await takeDuplicates(item, id, aliases);
  const refusals: string[] = [];
  const entity: Entity = {
    id,
    name: await freeName(item, 'entity', stored, (reason) => refusals.push(reason)),
    metadata: metadataOf(stored.metadata),
    policies: stored.policies,
    disabled: stored.disabled,
    aliases: await aliasesOf(item, aliases),
    ...(stored.mergedIds.length > 0 && { mergedEntityIds: stored.mergedIds.map(idOf) }),
    ...timesOf(stored),
  };
  await saveEntity(item.tx, duplicates.reduce(mergedWith, entity), undefined);
  for (const reason of refusals) {
    await disableEntity(item, id);
    item.close(`entity/id/${id}`, reason);
  }
  await convertSecrets(item, stored);
}

/**
 * Converts an entity's aliases. The last with a given ID wins. Those of removed mounts stay, because policy templates still see
 * them.
 */
async function aliasesOf(item: Item, all: readonly Decoded<typeof ALIAS>[]): Promise<readonly Alias[]> {
  const aliases: Alias[] = [];
  for (const stored of new Map(all.map((alias) => [alias.id, alias])).values()) {
    const mount = item.mountOfAlias(stored.mountAccessor);
    if (!(await admitAlias(item, 'entity', stored, mount !== undefined))) continue;
    aliases.push({
      id: idOf(stored.id),
      mountAccessor: idOf(stored.mountAccessor),
      name: stored.name,
      metadata: metadataOf(stored.metadata),
      customMetadata: metadataOf(stored.customMetadata),
      local: mount?.local ?? stored.local,
      ...(stored.mergedFrom.length > 0 && { mergedFromCanonicalIds: stored.mergedFrom }),
      ...timesOf(stored),
    });
  }
  return aliases;
}
