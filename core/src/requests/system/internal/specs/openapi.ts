/** sys/internal/specs/openapi: the API below the mounts that the caller can see, as one document. */
import { sysInternalSpecsOpenapi } from '@holdfast/api/endpoints/sys-internal';
import { jsonBytes } from '../../../../base/json-text.ts';
import { paceOf, runPaced } from '../../../../base/pace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { documentedMount } from '../../../../model/logical/documented-mount.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import { type DocumentedMount, openApiSteps } from '../../../../model/logical/openapi.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { backendAt } from '../../../../model/mounts/catalog.ts';
import { MOUNT_TABLES } from '../../../../model/mounts/part-search.ts';
import { eachMount } from '../../../../model/mounts/walk.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { isVisible, selectionFor } from '../ui/mounts.ts';

type Call = SystemContext<typeof sysInternalSpecsOpenapi>;
type SpecInput = Pick<Call, 'caller' | 'core' | 'fields'>;

/** Maximum number of mounts and endpoints in one document, which has some kilobytes for each endpoint. */
const MOUNTS_MAX = 5000;
const ENDPOINTS_MAX = 40_000;
/** With more mounts than this, the document is generated in steps. */
const MOUNTS_AT_ONCE_MAX = 16;

const TOO_MANY = `more than ${MOUNTS_MAX} mounts or ${ENDPOINTS_MAX} endpoints are visible; ask with a token that reaches fewer mounts`;

async function describe(
  { caller, core, fields }: SpecInput,
  { env, readAll }: ExternalContext,
): Promise<Response> {
  const pace = paceOf(env);
  const mounts: DocumentedMount[] = [];
  let endpoints = 0;
  for (const table of MOUNT_TABLES) {
    for await (const mount of eachMount({ read: readAll }, pace, table, selectionFor(caller))) {
      if (!isVisible(mount, caller)) continue;
      const documented = documentedMount(core.routes, mount, fields.generic_mount_paths);
      const delegate = mount.closed ? undefined : backendAt(core.backends, mount)?.delegate;
      const document = await delegate?.openApi(core.mounts.of(mount));
      mounts.push({ ...documented, document });
      endpoints += documented.endpoints.length + Object.keys(document?.['paths'] ?? {}).length;
      if (mounts.length > MOUNTS_MAX || endpoints > ENDPOINTS_MAX) throw new Refusal(413, TOO_MANY);
    }
  }
  const document = await runPaced(openApiSteps(mounts, core.config.apiLevel), pace);
  if (mounts.length <= MOUNTS_AT_ONCE_MAX) return { bare: document };
  return { raw: { contentType: 'application/json', bytes: await runPaced(jsonBytes(document), pace) } };
}

const read = withExternalCall<typeof sysInternalSpecsOpenapi, SpecInput, Response>({
  // The kernel passes a SystemContext to every sys route.
  prepare: async (call) => call as Call,
  call: describe,
  handle: async (_call, response) => response,
});

export const internalSpecsOpenapiRoute = systemRoute(sysInternalSpecsOpenapi, { read });
