import type { Route } from '../../../model/logical/context.ts';
import { kvV2DataRoute, kvV2SubkeysRoute } from './data.ts';
import { kvV2InvalidPathRoute } from './invalid-path.ts';
import { kvV2DetailedMetadataRoute, kvV2MetadataRoute } from './metadata.ts';
import { kvV2ConfigRoute } from './settings.ts';
import { kvV2VersionRoutes } from './versions.ts';

export const kvV2Routes: readonly Route[] = [
  kvV2ConfigRoute,
  kvV2DataRoute,
  kvV2DetailedMetadataRoute,
  kvV2InvalidPathRoute,
  kvV2MetadataRoute,
  kvV2SubkeysRoute,
  ...kvV2VersionRoutes,
];
