/**
 * The PKI secrets engine: a certificate authority. docs/formats/pki.md lists what a mount stores. In a performance replication
 * set, `unifiedJob` and `receiveReports` exchange revocations between the clusters, for unified CRLs.
 */
import type { Backend } from '../../../model/logical/backend.ts';
import { type EventSource, eventFamily } from '../../../model/logical/mount-events.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { acmeConfigRoutes } from './acme/config.ts';
import { externalAccountRoutes } from './acme/external-accounts.ts';
import { accountManagementRoutes } from './acme/management.ts';
import { acmeRoutes } from './acme/routes.ts';
import { CATALOG } from './catalog.ts';
import { crlRoutes } from './crl.ts';
import { withColons } from './encoding.ts';
import { fetchRoutes } from './fetch.ts';
import { generateRoutes } from './generate.ts';
import { importRoutes } from './import.ts';
import { issueRoutes } from './issue.ts';
import { issuerRoutes } from './issuers.ts';
import { keyRoutes } from './keys.ts';
import { ocspRoutes } from './ocsp.ts';
import { pkiRecovery } from './recovery.ts';
import { pkiRevived } from './revived.ts';
import { revokeLeased, revokeRoutes } from './revoke.ts';
import { roleRoutes } from './roles.ts';
import { signAuthorityRoutes } from './sign-authority.ts';
import { signListRoutes } from './sign-list.ts';
import { pkiKeys } from './storage-keys.ts';
import { REVOKED_PREFIX } from './stored.ts';
import { tidyRoutes } from './tidy.ts';
import { tidyJob } from './tidy-job.ts';
import { receiveReports } from './unified.ts';
import { unifiedJob } from './unified-job.ts';
import { urlRoutes } from './urls.ts';

const SERVING: Serving = { inSnapshots: /^(?:(?:issuers?|keys?|roles)(?:\/[^/]+)?$|config\/(?!ca$))/ };

const { types, event } = eventFamily('pki', {
  revoke: ['revoke', 'cert/*'],
  'issuers-write': ['issuers', 'issuers'],
});

/**
 * The events of a PKI mount: one for each revocation, and one for each write of the catalog of issuers and keys, which every step
 * of a CA rotation changes.
 */
const pkiEvents: EventSource = {
  types,
  eventsOf({ key, change }) {
    if (key === CATALOG) return [event('issuers-write')];
    if (change !== 'create' || !key.startsWith(REVOKED_PREFIX)) return [];
    const serial = withColons(key.slice(REVOKED_PREFIX.length));
    return [event('revoke', serial, { serial_number: serial })];
  },
};

export const pkiBackend: Backend = {
  name: 'pki',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: pkiKeys,
  events: pkiEvents,
  routes: served(
    SERVING,
    [
      generateRoutes,
      importRoutes,
      signAuthorityRoutes,
      issuerRoutes,
      keyRoutes,
      urlRoutes,
      roleRoutes,
      issueRoutes,
      fetchRoutes,
      revokeRoutes,
      crlRoutes,
      signListRoutes,
      ocspRoutes,
      tidyRoutes,
      acmeConfigRoutes,
      acmeRoutes,
      externalAccountRoutes,
      accountManagementRoutes,
    ].flat(),
  ),
  jobs: [tidyJob, unifiedJob],
  receive: receiveReports,
  tracksRestores: true,
  revived: pkiRevived,
  secrets: { revoke: revokeLeased, outlivesMove: true },
  recovery: pkiRecovery,
};
