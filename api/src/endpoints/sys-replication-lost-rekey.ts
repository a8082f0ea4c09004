/** sys/replication/dr/lost-rekey: a rekey that a failover has lost. `../lost-rekey.ts` has the type of the responses. */
import { declareSys } from '../endpoint.ts';
import { STATUS } from './sys-replication-status.ts';
import { SUDO_CONTROL } from './sys-states.ts';

export const sysReplicationDrLostRekey = declareSys({
  path: 'replication/dr/lost-rekey',
  synopsis: 'Shows the rekey at which this cluster stopped rejoining.',
  description: `A cluster with a rekey that its new primary lacks does not follow that primary, because it would return to
the retired key shares. Carry the rekey over, or confirm the primary's shares. Then repeat the command that stopped.`,
  operations: { read: { summary: 'Show the lost rekey.', ...STATUS } },
});

export const sysReplicationDrLostRekeyCarryOver = declareSys({
  path: 'replication/dr/lost-rekey/carry-over',
  synopsis: 'Makes the key shares of this cluster those of its new primary.',
  description:
    'The primary checks and audits the token. It refuses when it has been rekeyed since the failover.',
  fields: {
    primary_token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      default: '',
      description: 'Token of the primary, whose policies grant primary/carried-rekey there with sudo.',
    },
  },
  operations: { update: { summary: 'Carry the rekey over.', ...STATUS } },
});

export const sysReplicationDrLostRekeyConfirm = declareSys({
  path: 'replication/dr/lost-rekey/confirm',
  synopsis: 'Accepts one key share of the new primary.',
  description:
    'A quorum verifies that the shares still exist. This cluster then discards its rekey when it rejoins.',
  fields: {
    key: {
      type: 'string',
      pasted: true,
      sensitive: true,
      default: '',
      description: 'One key share of the primary, hex or base64.',
    },
  },
  operations: { update: { summary: 'Submit a key share of the primary.', ...STATUS } },
});

export const sysReplicationDrPrimaryCarriedRekey = declareSys({
  path: 'replication/dr/primary/carried-rekey',
  synopsis: 'Accepts the rekey that a returning cluster carries over.',
  description: `That cluster sends this request over the cluster port, for lost-rekey/carry-over. Only a cluster of the same
replication set can compute the MAC.`,
  fields: {
    rekey: { type: 'string', sensitive: true, default: '', description: 'The stored result of the rekey.' },
    proof: { type: 'string', sensitive: true, default: '', description: 'Its MAC, hex.' },
  },
  operations: { update: { summary: 'Accept a carried-over rekey.', ...SUDO_CONTROL } },
});
