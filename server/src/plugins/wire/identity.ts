/**
 * Protobuf schemas of entities, aliases and groups in the plugin protocol, and their conversions. The field numbers are those of
 * Vault's SDK.
 */
import type { Decoded } from '@holdfast/api/protobuf';
import type { PluginAlias, PluginEntity, PluginGroup } from '@holdfast/core/base/plugins';
import type { Encodable } from '../../libraries/protobuf.ts';
import { LABEL, readLabels, writeLabels } from './values.ts';

export const ALIAS = {
  mountType: [1, 'string'],
  mountAccessor: [2, 'string'],
  name: [3, 'string'],
  metadata: [4, () => LABEL, 'repeated'],
  id: [5, 'string'],
  namespaceId: [6, 'string'],
  customMetadata: [7, () => LABEL, 'repeated'],
  local: [8, 'bool'],
} as const;

export const ENTITY = {
  id: [1, 'string'],
  name: [2, 'string'],
  aliases: [3, () => ALIAS, 'repeated'],
  metadata: [4, () => LABEL, 'repeated'],
  disabled: [5, 'bool'],
  namespaceId: [6, 'string'],
} as const;

export const GROUP = {
  id: [1, 'string'],
  name: [2, 'string'],
  metadata: [3, () => LABEL, 'repeated'],
  namespaceId: [4, 'string'],
} as const;

export function writeAlias(alias: PluginAlias): Encodable<typeof ALIAS> {
  return {
    ...alias,
    metadata: writeLabels(alias.metadata),
    customMetadata: writeLabels(alias.customMetadata),
  };
}

export function readAlias(alias: Decoded<typeof ALIAS>): PluginAlias {
  return { ...alias, metadata: readLabels(alias.metadata), customMetadata: readLabels(alias.customMetadata) };
}

export function writeEntity(entity: PluginEntity): Encodable<typeof ENTITY> {
  return { ...entity, aliases: entity.aliases?.map(writeAlias), metadata: writeLabels(entity.metadata) };
}

export function writeGroup(group: PluginGroup): Encodable<typeof GROUP> {
  return { ...group, metadata: writeLabels(group.metadata) };
}
