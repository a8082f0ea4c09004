/** The endpoints that set up a warm standby. Its source is the Vault or OpenBao cluster that it copies. */
import {
  sysReplicationDrSource,
  sysReplicationDrSourceEnable,
  sysReplicationDrSourceKey,
} from '@holdfast/api/endpoints/sys-replication-source';
import { wipe } from '../../../../base/bytes.ts';
import type { SourceOptions } from '../../../../replication/dr/source/settings.ts';
import { decodeShare, shareText } from '../../../../storage/seal/share-text.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { checkExactParameters } from './exact-parameters.ts';

export const sourceRoutes = [
  systemRoute(sysReplicationDrSourceEnable, {
    async update({ core, fields, request }) {
      checkExactParameters('source/enable', sysReplicationDrSourceEnable, request);
      return core.replication.source.enable(optionsOf(fields));
    },
  }),
  systemRoute(sysReplicationDrSource, {
    read: async ({ core }) => ({ data: core.replication.source.details() }),
    async update({ core, fields }) {
      await core.replication.source.configure(optionsOf(fields));
      return { data: core.replication.source.details() };
    },
  }),
  systemRoute(sysReplicationDrSourceKey, {
    async update({ core, fields, request }) {
      const share = fields.reset ? undefined : decodeShare(shareText(fields.key));
      try {
        return { data: await core.replication.source.submitKey(share, request.remoteAddress) };
      } finally {
        if (share !== undefined) wipe(share);
      }
    },
  }),
];

function optionsOf(fields: SystemContext<typeof sysReplicationDrSourceEnable>['fields']): SourceOptions {
  return {
    addresses: fields.addresses,
    token: fields.token,
    roleId: fields.role_id,
    secretId: fields.secret_id,
    mount: fields.approle_mount,
    intervalMs: fields.interval,
    exclude: fields.exclude,
    caCert: fields.ca_cert,
    serverName: fields.tls_server_name,
    clientCert: fields.client_cert_pem,
    clientKey: fields.client_key_pem,
  };
}
