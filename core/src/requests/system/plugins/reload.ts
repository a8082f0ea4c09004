/** sys/plugins/reload/<type>/<name>. Built-in backends never lag behind their settings, so only external plugins are reloaded. */
import { sysPluginsReload } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { LOCAL_SUBJECT, type Subject, subjectOfMounts } from '../../../model/logical/subject.ts';
import { catalogEntries, type PluginName } from '../../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import {
  addGlobalReload,
  RELOAD_MOUNTS_MAX,
  type ReloadSelection,
} from '../../../model/mounts/plugin-reloads.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../../kernel/core.ts';
import { selectedBy } from '../../kernel/plugins/global-reloads.ts';
import { builtins, parseKind } from './builtins.ts';

export type Reloaded = Omit<ReloadSelection, 'mounts'> & { readonly mounts?: readonly MountEntry[] };

type Call = Pick<SystemContext, 'tx' | 'core'> & { readonly fields: { readonly scope: string } };

/**
 * Builds the handler of a reload endpoint, and the `subject` function that decides on which cluster it runs. A local reload
 * finishes before the response. A global one is stored, and each cluster runs it in the background.
 */
export function reloading<C extends Call>(
  reloadedBy: (call: C) => Promise<Reloaded>,
): {
  readonly update: (call: C) => Promise<Response>;
  readonly subject: (call: C) => Promise<Subject>;
} {
  const plan = async (call: C) => {
    const { scope } = call.fields;
    if (scope !== '' && scope !== 'global') throw badRequest("reload scope must be omitted or 'global'");
    return planReload(call, await reloadedBy(call));
  };
  const update = withSystemExternalCall({
    async tryLocal(call: C) {
      const { selection, isExternal, isKnown } = await plan(call);
      const id = uuid(call.core.env.entropy);
      if (!isExternal)
        return { ...accepted(call, id), ...(!isKnown && { warnings: ['no plugins were reloaded'] }) };
      // A performance secondary keeps a request that names one of its local mounts.
      if (call.fields.scope === '' || (await isSetReadOnly(call.tx))) return undefined;
      if ((selection.mounts?.length ?? 0) > RELOAD_MOUNTS_MAX)
        throw badRequest(
          `a global reload is limited to ${RELOAD_MOUNTS_MAX} mounts: name the plugin instead`,
        );
      await addGlobalReload(call.tx, { id, ...selection });
      return accepted(call, id);
    },
    prepare: async (call: C) => ({ core: call.core, ...(await plan(call)) }),
    async call({ core, selection }) {
      await core.mounts.plugins.reload(selectedBy(selection));
      return uuid(core.env.entropy);
    },
    handle: async (call, id) => accepted(call, id),
  });
  const subject = async (call: C) => {
    const { isExternal, mounts } = await plan(call);
    return isExternal && call.fields.scope === 'global' ? subjectOfMounts(...mounts) : LOCAL_SUBJECT;
  };
  return { update, subject };
}

async function planReload({ tx, core }: Call, { mounts, ...by }: Reloaded) {
  const matches = ({ kind, name }: PluginName) =>
    mounts?.some(({ plugin, type }) => (kind === 'database' ? type === kind : plugin?.name === name)) ??
    (name === by.name && kind === (by.kind ?? kind));
  return {
    selection: { ...by, ...(mounts && { mounts: mounts.map((mount) => mount.uuid) }) },
    mounts: mounts ?? [],
    isExternal: (await catalogEntries(tx)).some(matches),
    isKnown: mounts?.some(({ plugin }) => !plugin) ?? builtins(core.backends).some(matches),
  };
}

function accepted({ fields }: Call, id: string): Response {
  return { data: { reload_id: id }, ...(fields.scope === 'global' && { status: 202 }) };
}

const { update, subject } = reloading(async ({ fields }: SystemContext<typeof sysPluginsReload>) => ({
  name: fields.name,
  ...(fields.type !== 'unknown' && { kind: parseKind(fields.type) }),
}));

export const pluginsReloadRoute = withSubject(systemRoute(sysPluginsReload, { update }), subject);
