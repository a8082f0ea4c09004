import type { Fields } from '@holdfast/api';
import { sysStorageRaftJoin } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../base/refusal.ts';
import { AUTO_JOIN_DEFAULTS, type JoinTarget } from '../../../../model/ha/join-target.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { lifecycleOf } from './lifecycle.ts';

const PORT_MAX = 65_535;

export const storageRaftJoinRoute = systemRoute(sysStorageRaftJoin, {
  async update({ core, fields }) {
    const lifecycle = lifecycleOf(core);
    const request = { targets: [targetOf(fields)], retry: fields.retry, nonVoter: fields.non_voter };
    return { bare: { joined: await lifecycle.join(request) } };
  },
});

function targetOf(fields: Fields<typeof sysStorageRaftJoin>): JoinTarget {
  const [address, query] = [fields.leader_api_addr.trim(), fields.auto_join.trim()];
  if ((address === '') === (query === '')) {
    throw badRequest('exactly one of "leader_api_addr" and "auto_join" must be given');
  }
  const tls = {
    serverName: fields.leader_tls_servername.trim(),
    caCert: fields.leader_ca_cert,
    clientCert: fields.leader_client_cert,
    clientKey: fields.leader_client_key,
    // The request needs no token, so it cannot name files of the server.
    ...{ caCertFile: '', clientCertFile: '', clientKeyFile: '' },
  };
  const scheme = fields.auto_join_scheme || AUTO_JOIN_DEFAULTS.scheme;
  if (scheme !== 'http' && scheme !== 'https') {
    throw badRequest(`invalid scheme "${scheme}"; must either be http or https`);
  }
  const port = fields.auto_join_port || AUTO_JOIN_DEFAULTS.port;
  if (port < 0 || port > PORT_MAX) throw badRequest(`"auto_join_port" must be from 1 to ${PORT_MAX}`);
  return query === '' ? { kind: 'address', address, tls } : { kind: 'discovery', query, scheme, port, tls };
}
