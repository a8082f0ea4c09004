/** sys/mounts/<path>/tune: settings of a mount. */

import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { badRequest } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { withSubject } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { effectiveDefaultTtlMs, effectiveMaxTtlMs } from '../../../model/mounts/config.ts';
import { shownVersion } from '../../../model/mounts/external-plugins.ts';
import { mountPath, quoted } from '../../../model/mounts/mount-path.ts';
import { pinWarnings } from '../../../model/mounts/plugin-choice.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { planTune } from '../../../model/mounts/tune.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Core, type SystemContext, systemRoute } from '../../kernel/core.ts';
import { mountDeps } from '../../kernel/mounts/deps.ts';
import { changingMount, type MountChange } from '../mount-change.ts';
import { configLists, lockoutInfo } from '../mount-info.ts';
import { subjectAt } from '../mount-subject.ts';

type Call = SystemContext<typeof sysMountTune>;

/** The settings in force at `path` (as requests name it, with trailing slash). */
export async function tuning(tx: ReadTx, core: Core, path: string): Promise<Response> {
  const found = await findMount(tx, path);
  if (found === undefined) throw badRequest(`cannot fetch sysview for path ${quoted(path)}`);
  const { mount } = found;
  const version = shownVersion(mount.plugin?.version ?? '');
  const { defaultLeaseTtlMs, maxLeaseTtlMs } = core.config;
  return {
    data: {
      default_lease_ttl: seconds(effectiveDefaultTtlMs(mount, defaultLeaseTtlMs)),
      description: mount.description,
      force_no_cache: mount.config.forceNoCache,
      max_lease_ttl: seconds(effectiveMaxTtlMs(mount, maxLeaseTtlMs)),
      ...configLists(mount.config),
      ...(mount.externalEntropyAccess && { external_entropy_access: true }),
      ...(mount.options !== null && Object.keys(mount.options).length > 0 && { options: mount.options }),
      ...(version !== '' && { plugin_version: version }),
      ...(mount.table === 'auth' && { token_type: mount.config.tokenType }),
      ...lockoutInfo(mount.config),
    },
    topLevel: true,
  };
}

/**
 * Checks that the caller may set `durability`. A synchronous mount can delay every token revocation, so only the cluster's
 * operators may.
 */
export async function checkDurabilityCaller(
  { isGrantedByRoot }: Pick<Call, 'isGrantedByRoot'>,
  durability: unknown,
): Promise<void> {
  if (durability !== undefined && !(await isGrantedByRoot()))
    throw badRequest(
      'only a token of the root namespace can set durability, and its policies there must allow the request',
    );
}

/** Plans the request's changes to the mount at `path`. */
export async function tune(
  {
    tx,
    core,
    isGrantedByRoot,
    fields,
  }: Pick<Call, 'tx' | 'core' | 'isGrantedByRoot'> & { readonly fields: Omit<Call['fields'], 'path'> },
  path: string,
): Promise<MountChange> {
  await checkDurabilityCaller({ isGrantedByRoot }, fields.durability);
  const planned = await planTune(tx, mountDeps(core), path, {
    defaultLeaseTtl: fields.default_lease_ttl,
    maxLeaseTtl: fields.max_lease_ttl,
    description: fields.description,
    auditNonHmacRequestKeys: fields.audit_non_hmac_request_keys,
    auditNonHmacResponseKeys: fields.audit_non_hmac_response_keys,
    listingVisibility: fields.listing_visibility,
    durability: fields.durability,
    passthroughRequestHeaders: fields.passthrough_request_headers,
    allowedResponseHeaders: fields.allowed_response_headers,
    tokenType: fields.token_type,
    pluginVersion: fields.plugin_version,
    options: fields.options,
    userLockout: fields.user_lockout_config,
  });
  return { ...planned, notices: fields.plugin_version ? await pinWarnings(tx, planned.mount) : [] };
}

async function read({ tx, core, fields }: Call): Promise<Response> {
  return tuning(tx, core, mountPath(fields.path));
}

const update = changingMount((call: Call) => tune(call, mountPath(call.fields.path)));

export const mountTuneRoute = withSubject(
  systemRoute(sysMountTune, { read, update }),
  ({ tx, fields }: Call) => subjectAt(tx, fields.path),
);
