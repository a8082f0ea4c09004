/** Logins of service accounts of Kubernetes. */
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { keepingReplaced, REPLACEMENTS_UNKNOWN } from '../../../model/logical/replaced-credentials.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { renewalByRole } from '../role-renewal.ts';
import { groupsOfNamespace } from './account.ts';
import { CONFIG, type Config, configRoute } from './config.ts';
import { loginRoute } from './login.ts';
import { getRole, ROLES, roleRoutes } from './role.ts';

const timesByRole = renewalByRole(getRole);

const SERVING: Serving = { inSnapshots: /^(?:role|config$)/ };

export const kubernetesRoutes: readonly Route[] = [configRoute, ...roleRoutes, loginRoute];

const recoverConfig = keepingReplaced<Config>({
  credentials: ['reviewerJwt', 'caCert', 'pemKeys'],
  relatedFields: ['host', 'issuer', 'disableIssuerValidation', 'disableLocal'],
});

/**
 * The key table of a Kubernetes auth method: how each storage key is replicated, put back and recovered. When a snapshot is
 * recovered, `credentials` that were replaced after it keep their latest values, together with their `relatedFields`.
 */
const kubernetesKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent, recover: recoverConfig },
  { keys: ROLES, class: 'grant', path: 'role/' },
]);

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
