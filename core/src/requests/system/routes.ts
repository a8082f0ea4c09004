/** Every endpoint below sys/. Add new routes here, in alphabetical order. */
import type { Route } from '../../model/logical/context.ts';
import { type Serving, served } from '../../model/logical/serving.ts';
import { auditPathRoute, auditRoute } from './audit.ts';
import { auditHashRoute } from './audit-hash.ts';
import { authMountRoute, authRoute, authTuneRoute } from './auth.ts';
import { capabilitiesAccessorRoute, capabilitiesRoute, capabilitiesSelfRoute } from './capabilities.ts';
import { closedMountOpenRoute } from './closed/mounts/open.ts';
import { closedItemRoute, closedRoute } from './closed.ts';
import {
  configAuditingRequestHeaderRoute,
  configAuditingRequestHeadersRoute,
} from './config/auditing/request-headers.ts';
import { configCorsRoute } from './config/cors.ts';
import { groupPolicyApplicationRoute } from './config/group-policy-application.ts';
import { configStateSanitizedRoute } from './config/state/sanitized.ts';
import { configUiHeaderRoute, configUiHeadersRoute } from './config/ui/headers.ts';
import { decodeTokenRoute } from './decode-token.ts';
import { eventsSubscribeRoute } from './events/subscribe.ts';
import {
  exportCompleteRoute,
  exportRoute,
  exportSnapshotRoute,
  exportStartRoute,
  exportUpdateRoute,
} from './export.ts';
import { featuresRoute } from './features.ts';
import {
  generateRootAttemptRoute,
  generateRootTokenAttemptRoute,
  generateRootTokenUpdateRoute,
  generateRootUpdateRoute,
} from './generate-root.ts';
import { haStatusRoute } from './ha-status.ts';
import { healthRoute } from './health.ts';
import { hostInfoRoute } from './host-info.ts';
import { importRoutes } from './import/routes.ts';
import { inFlightReqRoute } from './in-flight-req.ts';
import { initRoute } from './init.ts';
import { internalSpecsOpenapiRoute } from './internal/specs/openapi.ts';
import { internalUiFeatureFlagsRoute } from './internal/ui/feature-flags.ts';
import { internalUiMountRoute, internalUiMountsRoute } from './internal/ui/mounts.ts';
import { internalUiNamespacesRoute } from './internal/ui/namespaces.ts';
import { internalUiResultantAclRoute } from './internal/ui/resultant-acl.ts';
import { keyStatusRoute } from './key-status.ts';
import { leaderRoute } from './leader.ts';
import { leasesLookupPrefixRoute, leasesLookupRoute } from './leases/lookup.ts';
import { renewRoutes } from './leases/renew.ts';
import { revokeRoutes } from './leases/revoke.ts';
import { revokePrefixRoutes } from './leases/revoke-prefix.ts';
import { leasesCountRoute, leasesRoute, leasesTidyRoute } from './leases.ts';
import { lockedUsersRoute, unlockRoute } from './locked-users.ts';
import { loggerRoute, loggersRoute } from './loggers.ts';
import { metricsRoute } from './metrics.ts';
import { mfaValidateRoute } from './mfa/validate.ts';
import { monitorRoute } from './monitor.ts';
import { mountTuneRoute } from './mounts/tune.ts';
import { mountRoute, mountsRoute } from './mounts.ts';
import { namespaceLockRoute } from './namespaces/api-lock/lock.ts';
import { namespaceUnlockRoute } from './namespaces/api-lock/unlock.ts';
import { namespaceRoute, namespacesRoute } from './namespaces.ts';
import { pluginsCatalogRoutes } from './plugins/catalog.ts';
import { pluginsPinsRoutes } from './plugins/pins.ts';
import { pluginsReloadStatusRoute } from './plugins/reload/backend/status.ts';
import { pluginsReloadBackendRoute } from './plugins/reload/backend.ts';
import { pluginsReloadRoute } from './plugins/reload.ts';
import { policiesAclNameRoute, policiesAclRoute } from './policies/acl.ts';
import { policiesCheckRoute } from './policies/check.ts';
import { policiesPasswordGenerateRoute } from './policies/password/generate.ts';
import { policiesPasswordNameRoute, policiesPasswordRoute } from './policies/password.ts';
import { policyNameRoute, policyRoute } from './policy.ts';
import { quotasConfigRoute } from './quotas/config.ts';
import { quotasLeaseCountRoute, quotasLeaseCountsRoute } from './quotas/lease-count.ts';
import { quotasRateLimitRoute, quotasRateLimitsRoute } from './quotas/rate-limit.ts';
import { rawRoute } from './raw.ts';
import { recoveryChangesRoute } from './recovery/changes.ts';
import { recoveryDeletedRoute } from './recovery/deleted.ts';
import { recoveryRecoverRoute } from './recovery/recover.ts';
import { recoveryStatusRoute } from './recovery/status.ts';
import { rekeyBackupRoutes } from './rekey/backup.ts';
import { rekeyInitRoutes } from './rekey/init.ts';
import { rekeyUpdateRoutes } from './rekey/update.ts';
import { rekeyVerifyRoutes } from './rekey/verify.ts';
import { remountRoute, remountStatusRoute } from './remount.ts';
import { replicationRoutes } from './replication/routes.ts';
import { rotateRootRoute } from './rotate/root.ts';
import { rotateConfigRoute, rotateKeyringRoute, rotateRoute } from './rotate.ts';
import { sealRoute } from './seal.ts';
import { sealBackendStatusRoute } from './seal-backend-status.ts';
import { sealStatusRoute } from './seal-status.ts';
import { sealwrapRewrapRoute } from './sealwrap/rewrap.ts';
import { searchRoute } from './search.ts';
import { stepDownRoute } from './step-down.ts';
import { storageRaftRoutes } from './storage/raft/routes.ts';
import { toolsHashAlgorithmRoute, toolsHashRoute, toolsRandomRoutes } from './tools.ts';
import { unsealRoute } from './unseal.ts';
import { versionHistoryRoute } from './version-history.ts';
import { wellKnownLabelRoute, wellKnownRoute } from './well-known.ts';
import { wrappingRoutes } from './wrapping.ts';

/** Declares which of these paths can also be read from a loaded snapshot. */
const SERVING: Serving = {
  inSnapshots: /^(?:policy|policies\/(?:acl|password)|quotas\/[\w-]+)(?:\/\{[^/]+)?$/,
};

export const systemRoutes: readonly Route[] = served(SERVING, [
  auditHashRoute,
  auditPathRoute,
  auditRoute,
  authMountRoute,
  authRoute,
  authTuneRoute,
  capabilitiesAccessorRoute,
  capabilitiesRoute,
  capabilitiesSelfRoute,
  configAuditingRequestHeaderRoute,
  configAuditingRequestHeadersRoute,
  configCorsRoute,
  groupPolicyApplicationRoute,
  configStateSanitizedRoute,
  configUiHeaderRoute,
  configUiHeadersRoute,
  decodeTokenRoute,
  exportCompleteRoute,
  exportRoute,
  exportSnapshotRoute,
  exportStartRoute,
  exportUpdateRoute,
  featuresRoute,
  generateRootAttemptRoute,
  generateRootTokenAttemptRoute,
  generateRootTokenUpdateRoute,
  generateRootUpdateRoute,
  haStatusRoute,
  healthRoute,
  hostInfoRoute,
  inFlightReqRoute,
  ...importRoutes,
  initRoute,
  internalSpecsOpenapiRoute,
  internalUiFeatureFlagsRoute,
  internalUiMountRoute,
  internalUiMountsRoute,
  internalUiNamespacesRoute,
  internalUiResultantAclRoute,
  recoveryChangesRoute,
  recoveryRecoverRoute,
  recoveryStatusRoute,
  searchRoute,
  keyStatusRoute,
  leaderRoute,
  leasesCountRoute,
  leasesLookupPrefixRoute,
  leasesLookupRoute,
  ...renewRoutes,
  ...revokePrefixRoutes,
  ...revokeRoutes,
  leasesRoute,
  leasesTidyRoute,
  closedRoute,
  closedItemRoute,
  closedMountOpenRoute,
  lockedUsersRoute,
  loggerRoute,
  loggersRoute,
  metricsRoute,
  mfaValidateRoute,
  monitorRoute,
  eventsSubscribeRoute,
  mountRoute,
  mountTuneRoute,
  mountsRoute,
  namespaceLockRoute,
  namespaceRoute,
  namespaceUnlockRoute,
  namespacesRoute,
  ...pluginsCatalogRoutes,
  ...pluginsPinsRoutes,
  pluginsReloadRoute,
  pluginsReloadBackendRoute,
  pluginsReloadStatusRoute,
  policiesAclNameRoute,
  policiesAclRoute,
  policiesCheckRoute,
  policiesPasswordGenerateRoute,
  policiesPasswordNameRoute,
  policiesPasswordRoute,
  policyNameRoute,
  policyRoute,
  quotasConfigRoute,
  quotasLeaseCountRoute,
  quotasLeaseCountsRoute,
  quotasRateLimitRoute,
  quotasRateLimitsRoute,
  rawRoute,
  recoveryDeletedRoute,
  ...rekeyBackupRoutes,
  ...rekeyInitRoutes,
  ...rekeyUpdateRoutes,
  ...rekeyVerifyRoutes,
  remountRoute,
  remountStatusRoute,
  ...replicationRoutes,
  rotateConfigRoute,
  rotateKeyringRoute,
  rotateRootRoute,
  rotateRoute,
  sealRoute,
  sealBackendStatusRoute,
  sealStatusRoute,
  sealwrapRewrapRoute,
  stepDownRoute,
  ...storageRaftRoutes,
  toolsHashAlgorithmRoute,
  toolsHashRoute,
  ...toolsRandomRoutes,
  unlockRoute,
  unsealRoute,
  versionHistoryRoute,
  wellKnownLabelRoute,
  wellKnownRoute,
  ...wrappingRoutes,
]);
