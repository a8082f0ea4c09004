/**
 * The backends of all external secrets engines and auth methods. Each mount's entry in the mount table names its plugin. These
 * backends have no routes of their own: `delegate` passes every request to that plugin.
 */
import type { Backend } from '../../model/logical/backend.ts';
import { EXTERNAL } from '../../model/mounts/external-plugins.ts';
import { delegate } from './delegate.ts';
import { secrets } from './leases.ts';
import { logins } from './logins.ts';
import { periodicJob } from './periodic.ts';
import { pluginKeys, pluginRecovery } from './storage-keys.ts';

const common: Omit<Backend, 'kind'> = {
  name: EXTERNAL,
  version: '',
  routes: [],
  delegate,
  callsPerRequest: true,
  jobs: [periodicJob],
  keys: pluginKeys,
  recovery: pluginRecovery,
};

export const externalAuthBackend: Backend = { ...common, kind: 'auth', ...logins };
export const externalEngineBackend: Backend = { ...common, kind: 'secret', secrets };
