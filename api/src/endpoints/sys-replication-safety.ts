/** sys/replication/dr/*: safety options that limit the loss in a failover, recovery of lost writes afterwards, and the doctor. */
import { declareSys } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { CONNECT } from './sys-replication.ts';
import { CONTROL, SUDO_CONTROL } from './sys-states.ts';

export const sysReplicationDrSafety = declareSys({
  path: 'replication/dr/safety',
  synopsis: 'Shows the write lease and synchronous mode.',
  description: `The state of both options, and the mounts whose writes wait for secondaries. An option that is off is null.`,
  operations: { read: { summary: 'Show the write lease and synchronous mode.', ...CONTROL } },
});

export const sysReplicationDrSafetySuspend = declareSys({
  path: 'replication/dr/safety/suspend',
  synopsis: 'Lets this primary write without its secondaries.',
  description: `${OVERRIDES.suspend} Response headers,
status and metrics show it meanwhile. Make sure first that no secondary was promoted.`,
  fields: {
    mounts: {
      type: 'list',
      description: 'Only these mounts give up synchronous mode: secret/, auth/userpass/. All by default.',
    },
  },
  operations: { update: { summary: 'Suspend the write lease and synchronous mode.', ...SUDO_CONTROL } },
});

export const sysReplicationDrReplaceOriginal = declareSys({
  path: 'replication/dr/replace-original',
  synopsis: 'Lets a restored or imported copy replace its original.',
  description: `${OVERRIDES.replaceOriginal} It is refused while the original or its successor answers.
On a cluster that is not a copy it changes nothing.`,
  operations: { update: { summary: 'Replace the original.', ...SUDO_CONTROL } },
});

export const sysReplicationDrSafetyResume = declareSys({
  path: 'replication/dr/safety/resume',
  synopsis: 'Ends a suspension of the write lease and synchronous mode.',
  description: `Writes depend on the secondaries again at once, whether those are back or not.`,
  operations: { update: { summary: 'End the suspension.', ...SUDO_CONTROL } },
});

export const sysReplicationDrPutBack = declareSys({
  path: 'replication/dr/put-back',
  synopsis: 'Lists the stranded sets whose writes can be put back here.',
  description: `The sets of this cluster and of its connected secondaries. A former primary shows its set once it follows this cluster.
Returns "sets", each with its "id", and "awaits_former_primary". A set cannot be dropped while it has "sole_keys" or
"unapplied_revocations". Both are null until this cluster has been able to read the set.`,
  operations: { read: { summary: 'List the stranded sets.', ...SUDO_CONTROL } },
});

export const sysReplicationDrPutBackSet = declareSys({
  path: 'replication/dr/put-back/{id}',
  synopsis: 'Compares the writes of a stranded set with this cluster, or puts chosen ones back.',
  description: `A read returns "writes", and a put-back "results" and the count "put_back". What only takes access away
was applied at the rejoin. A write with "restricts" takes access away too, but also grants or deletes, or meets a later change.

A write is "ready" when this cluster has not changed its path since the failover, a "conflict" when it has, and
"same" when this cluster has it. Each write is checked and set in one transaction. A conflict is overwritten only with the
"cas" that the list shows for it. So is a write that is "done": put back, and changed since. Values are never shown. "left" has
the paths that cannot be put back, why, and what to do instead. A change that a restore undid is a conflict with "undone": naming its
path repeats it. "complete" is false when the stranded set may lack writes, and "reason" then says what to do.

A write returns only at the path where it was written, and only after the lost restrictions that governed it. Until then it is a
conflict with "waits", which no "cas" overrides. A token that may read and update the path in both places can override that with "to".`,
  fields: {
    id: { type: 'string', in: 'path', description: 'ID of the stranded set, or a unique prefix of it.' },
    prefix: { type: 'string', default: '', description: 'Only paths that begin with this.' },
    paths: { type: 'list', description: 'Paths to put back, as the list shows them.' },
    all: { type: 'bool', default: false, description: 'Put back every write that is ready.' },
    cas: {
      type: 'kvpairs',
      description: 'By path, the "cas" of the list: the write replaces exactly that state.',
    },
    to: {
      type: 'string',
      default: '',
      description:
        'Present path of a mount, from the root namespace. Its chosen writes return there, even if they were written at another path or under other policies.',
    },
  },
  operations: {
    read: { summary: 'Compare the writes of a stranded set.', ...SUDO_CONTROL },
    update: { summary: 'Put writes back.', ...SUDO_CONTROL },
  },
});

export const sysReplicationDrGrace = declareSys({
  path: 'replication/dr/grace',
  synopsis: 'Shows or ends the lease grace period after an unplanned failover.',
  description: `A lease that looks expired may have been renewed in the loss window. During the grace period its secret stays, and its
holder can renew it. No secret outlives its lease by more than the outage. Tokens get a grace period only with token_grace.`,
  operations: {
    read: { summary: 'List the leases in the grace period.', ...SUDO_CONTROL },
    delete: { summary: 'End the grace period now.', status: 204, access: 'sudo' },
  },
});

export const sysReplicationDrDoctor = declareSys({
  path: 'replication/dr/doctor',
  synopsis: 'Diagnoses the connection from this server to a primary.',
  description: `Accepts the fields of secondary/enable, uses up no token and changes nothing. It checks address, DNS, route, TLS,
certificate, ALPN, proxies, clock and version. Without fields a DR secondary checks its own primary. A configured
witness is checked too, on any cluster.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Activation token from the primary. It stays valid.',
    },
    ...CONNECT,
    primary_cluster_addr: {
      type: 'string',
      default: '',
      description: 'Cluster address (host:8201) to check instead of the one that the primary advertises.',
    },
  },
  operations: {
    update: {
      summary: 'Diagnose the connection to a primary.',
      ...SUDO_CONTROL,
      states: ['active', 'dr-secondary'],
      onDrSecondary: 'dr-operation',
    },
  },
});

export const sysReplicationDrDoctorNode = declareSys({
  path: 'replication/dr/doctor/node',
  synopsis: 'Checks this node as a part of its deployment.',
  description: `Each node responds for itself, a standby node too. It checks its configuration, its certificates, its routes to the other nodes, the witness,
the backups, the public name and the on-call token. It also lists the other nodes, the settings on which they must agree, and the checksums of its generated files.
With the header X-Holdfast-Node, the request is relayed to the node of this cluster that has that cluster address, as \`host:port\`.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    on_call_token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Token to check in place of the token of the request.',
    },
  },
  operations: {
    update: {
      summary: 'Check this node.',
      ...SUDO_CONTROL,
      states: ['standby', 'active', 'dr-secondary'],
      onDrSecondary: 'dr-operation',
    },
  },
});
