/**
 * Exports entities and their aliases to Vault or OpenBao (the target). A user whose entity is missing would get a new,
 * unrestricted one, so a failure stops the export. The target stores entities in 256 buckets, to which `pack` appends.
 * `checkedTargetId` and `idInTarget` give an ID as the target needs it: in a namespace, OpenBao appends the namespace's ID.
 */
import { namespaceId } from '../../../base/namespace.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import { type Entity, entityByFactors } from '../../../model/identity/entity.ts';
import { ENTITIES, entityNameKey, factorKey } from '../../../model/identity/keys.ts';
import { withLocalAliases } from '../../../model/identity/local-aliases.ts';
import type { Json } from '../../../model/logical/request.ts';
import { pathInNamespace, publicType } from '../../../model/mounts/mount.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { encodeMessage, pairMessages } from '../../source/protobuf.ts';
import { bucketKey, pack } from './buckets-export.ts';
import { ENTITY, LOCAL_ALIASES } from './messages.ts';
import { exportSecrets } from './mfa-export.ts';
import { checkedTargetId, idInTarget, metadataFields, timeDecisions, uniqueName } from './names-export.ts';
import { policyUsesOf } from './policy-uses-export.ts';

export const ENTITY_EXPORT: ExportSection = {
  keys: ENTITIES,
  path: 'entity/id/',
  export: exportEntity,
  ifLeftOut: 'everything',
};

/** Whether the mount exists here, and not in the target. */
export function isLeftOutMount(item: ExportItem, accessor: string): boolean {
  const mount = item.mountByAccessor(accessor);
  return mount !== undefined && mount.exporter === undefined;
}

/** Returns the fields that tie an alias to its mount, and to the entity or group whose ID in the target is `canonicalId`. */
export function aliasOwnerFields(item: ExportItem, canonicalId: string, mountAccessor: string): Json {
  const entry = item.mountByAccessor(mountAccessor)?.entry;
  return {
    canonicalId,
    mountAccessor,
    namespace: namespaceId(item.tx.namespace),
    ...(entry && { mountType: publicType(entry), mountPath: pathInNamespace(entry) }),
  };
}

async function exportEntity(item: ExportItem): Promise<void> {
  const entity = await withLocalAliases(item.tx, item.json<Entity>());
  const path = `entity/id/${entity.id}`;
  const id = await checkedTargetId(item, entity.id);
  const name = await uniqueName(item, entity.name, entity.id, entityNameKey);
  const aliases: Json[] = [];
  for (const alias of entity.aliases)
    if (await isAliasExported(item, entity, alias)) aliases.push(await aliasFields(item, entity, alias));
  const fields = fieldsOf<Entity>(entity, {
    id: () => ({ id, bucket: bucketKey('Entity', id), namespace: namespaceId(item.tx.namespace) }),
    name: () => ({ name }),
    metadata: (metadata) => metadataFields(item, path, metadata),
    policies: 'policies',
    disabled: 'disabled',
    aliases: () => ({ aliases: aliases.filter((alias) => !alias['local']) }),
    mergedEntityIds: (ids) => ({ mergedIds: ids?.map((one) => idInTarget(item, one)) }),
    keptAliasIds: { omitted: 'it has selected the local aliases' },
    ...timeDecisions(entity),
  });
  const secrets = await exportSecrets(item, entity.id);
  pack(item, path, 'Entity', id, encodeMessage(ENTITY, { ...fields, secrets }));
  const local = aliases.filter((alias) => alias['local']);
  if (local.length > 0)
    pack(item, path, 'LocalAliases', id, encodeMessage(LOCAL_ALIASES, { aliases: local }));
  if (id === entity.id && aliases.length === entity.aliases.length)
    item.verify(path, { except: await unverifiedFields(item) });
}

/**
 * Whether an alias is exported. An alias of a deleted mount is, since the target keeps such aliases too. One of a mount that is
 * left out is exported only if a policy template reads it, because that policy may deny.
 */
async function isAliasExported(
  item: ExportItem,
  entity: Entity,
  { mountAccessor, name, local }: Alias,
): Promise<boolean> {
  // A replicated merge or recovery can leave a local alias whose logins go to another entity. The target would merge the two.
  if (local && ((await entityByFactors(item.tx, mountAccessor, name)) ?? entity).id !== entity.id) {
    item.report(
      'note',
      'exported without a local alias whose logins go to another entity',
      `entity/id/${entity.id}`,
    );
    return false;
  }
  if (!isLeftOutMount(item, mountAccessor) || (await policyUsesOf(item)).accessors.has(mountAccessor))
    return true;
  item.report(
    'note',
    'exported without its alias on an auth method that is not exported',
    `entity/id/${entity.id}`,
  );
  return false;
}

async function aliasFields(item: ExportItem, entity: Entity, alias: Alias): Promise<Json> {
  const [id, canonicalId] = [await checkedTargetId(item, alias.id), idInTarget(item, entity.id)];
  const name = await uniqueName(item, alias.name, entity.id, (one) => factorKey(alias.mountAccessor, one));
  return fieldsOf(alias, {
    id: () => ({ id }),
    mountAccessor: (accessor) => aliasOwnerFields(item, canonicalId, accessor),
    name: () => ({ name }),
    metadata: (metadata) => ({ metadata: pairMessages(metadata) }),
    customMetadata: (metadata) => ({ customMetadata: pairMessages(metadata) }),
    local: (local) => ({
      local: item.mountByAccessor(alias.mountAccessor)?.entry.local ?? local,
      localBucket: bucketKey('LocalAliases', canonicalId),
    }),
    mergedFromCanonicalIds: (ids) => ({ mergedFrom: ids?.map((one) => idInTarget(item, one)) }),
    ...timeDecisions(alias),
  });
}

/**
 * Returns the fields that the verification skips. Groups of other namespaces lose their members in the target, and IDs in a
 * namespace may change.
 */
function unverifiedFields(item: ExportItem): Promise<readonly string[]> {
  return item.once('excepted', async () =>
    (await item.tx.get(featureKey('namespaces'))) === undefined
      ? []
      : [
          'group_ids',
          'direct_group_ids',
          'inherited_group_ids',
          ...(item.tx.namespace ? ['aliases', 'merged_entity_ids'] : []),
        ],
  );
}
