/** Logins of service accounts of Kubernetes. */

import type { Backend } from '../../../model/logical/backend.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { REPLACEMENTS_UNKNOWN } from '../../../model/logical/replaced-credentials.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { renewalByRole } from '../role-renewal.ts';
import { groupsOfNamespace } from './account.ts';
import { getRole, ROLES } from './role.ts';
import { kubernetesRoutes } from './routes.ts';
import { kubernetesKeys } from './storage-keys.ts';

const timesByRole = renewalByRole(getRole);

const SERVING: Serving = { inSnapshots: /^(?:role|config$)/ };

export const kubernetesBackend: Backend = {
  name: 'kubernetes',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: kubernetesKeys,
  callsPerRequest: true,
  routes: served(SERVING, kubernetesRoutes),
  roleOfToken: ({ metadata }) => metadata['role'],
  mustAdmitRenewal: timesByRole,
  renewedTimes: async (view, token, call) => {
    // The built-in groups follow from the account's namespace, so they need no token review. Other groups stay as the latest
    // login left them.
    const { service_account_namespace: namespace = '' } = token.metadata;
    const groupAliases = [...groupsOfNamespace(namespace), ...(await call.presentGroups())];
    return { ...(await timesByRole(view, token)), groupAliases };
  },
  recovery: {
    items: () => [recoverableDocuments('role', ROLES, 'role/')],
    caveat: ({ later }) => (later.isKnown ? undefined : REPLACEMENTS_UNKNOWN),
  },
};
