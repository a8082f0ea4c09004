/**
 * The handler logic shared by enabling and tuning a mount. An external plugin must pass a test start (a trial) with the new
 * version and options before they are stored.
 */

import { sameJson } from '../../base/json.ts';
import { paceOf } from '../../base/pace.ts';
import { PluginFailure } from '../../base/plugins.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { admitPlugins } from '../../model/logical/plugin-admission.ts';
import { type Response, warned } from '../../model/logical/request.ts';
import { pluginOfMount } from '../../model/mounts/external-plugins.ts';
import { ineffectiveSettings } from '../../model/mounts/ineffective.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { runningPlugin } from '../../model/mounts/plugin-choice.ts';
import { storeMount } from '../../model/mounts/table.ts';
import { type SystemContext, withSystemExternalCall } from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { type PluginTrial, tryPlugin } from '../kernel/plugins/trial.ts';

/** A planned change of a mount. A warning makes the response a 200 with a body, as in Vault after an upgrade of kv. */
export type MountChange = {
  readonly before?: MountEntry;
  readonly mount: MountEntry;
  readonly warning?: string | undefined;
  /** Warnings that leave the status as it is. */
  readonly notices?: readonly string[];
};

type MountCall = Pick<SystemContext, 'tx' | 'core' | 'isGrantedByRoot' | 'sharesCredentials'>;

/** Builds a handler that stores the change that `plan` returns, after a trial of its plugin if one is needed. */
export function changingMount<Call extends MountCall>(
  plan: (call: Call) => Promise<MountChange>,
): (call: Call) => Promise<Response> {
  const admitted = async (call: Call) => {
    const planned = await plan(call);
    const { before, mount, notices = [] } = planned;
    const entering = sameJson(mount.plugin, before?.plugin) ? [] : [pluginOfMount(mount)];
    const ofAdmission = await admitPlugins({ ...call, mount }, entering);
    return { ...planned, notices: [...notices, ...ofAdmission, ...ineffectiveSettings(mount, before)] };
  };
  /** Applies the change. Returns undefined if it needs another trial than the one that has `passed`. */
  const change = async (call: Call, passed?: PluginTrial): Promise<Response | undefined> => {
    const { tx, core } = call;
    const pace = paceOf(core.env);
    const planned = await admitted(call);
    const trial = await trialFor(call, planned);
    if (trial && !sameJson([trial.entry, trial.options], [passed?.entry, passed?.options])) return undefined;
    const { before, mount, warning, notices } = planned;
    await storeMount(tx, mount, pace);
    if (trial && before) tx.afterCommit(() => void core.mounts.of(mount).plugins.release());
    return warning === undefined ? warned(notices) : { status: 200, warnings: [warning, ...notices] };
  };
  return serial(
    withSystemExternalCall({
      tryLocal: (call: Call) => change(call),
      prepare: async (call: Call) => trialFor(call, await admitted(call)),
      async call(trial, external) {
        if (trial === undefined) return {};
        const { kind, name } = trial.entry;
        const result = await tryPlugin(trial, external);
        if (result instanceof PluginFailure)
          throw badRequest(`plugin "${name}" failed to start: ${result.message}`);
        if (result.kind !== kind)
          throw badRequest(
            `cannot mount "${name}" of type "${result.kind}" as ${kind === 'auth' ? 'an auth backend' : 'a secrets engine'}`,
          );
        return { passed: trial };
      },
      async handle(call, { passed }: { readonly passed?: PluginTrial }) {
        const response = await change(call, passed);
        if (response === undefined)
          throw new Refusal(409, 'the plugin changed during the request: try again');
        return response;
      },
    }),
  );
}

async function trialFor(
  { tx, core }: MountCall,
  { before, mount }: MountChange,
): Promise<PluginTrial | undefined> {
  const { plugin, options, namespace } = mount;
  if (!plugin || sameJson([plugin, options], [before?.plugin, before?.options])) return undefined;
  const entry = await runningPlugin(tx, mount);
  return entry && { core, entry, namespace, options };
}
