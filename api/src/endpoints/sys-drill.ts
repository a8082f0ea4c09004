/** sys/replication/dr/drill/*: the rehearsal of a failover on a copy of a DR secondary. */
import { declareSys } from '../endpoint.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { DR_OPERATION } from './sys-states.ts';

/** Drill records are replicated. */
const IN_BOTH_ROLES = {
  access: 'token',
  onDrSecondary: 'dr-operation',
  states: ['active', 'dr-secondary'],
  outsideTransaction: true,
} as const;

const ID = { id: { type: 'string', pasted: true, required: true, description: 'ID of the drill.' } } as const;

export const sysDrillStart = declareSys({
  path: 'replication/dr/drill/start',
  synopsis: 'Rehearses a failover on an isolated copy of this DR secondary.',
  description: `Copies the data, promotes the copy, runs the checks against it, discards it and signs a record. The
copy makes no outbound connections, and replication continues. Immediately returns the ID of the drill.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    checks: {
      type: 'any',
      sensitive: true,
      description:
        'List of requests to the copy, each with path and optionally name, method, body, token, status and expect.',
    },
    token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      default: '',
      description: 'A regular token of the primary, for the checks.',
    },
    hold: {
      type: 'duration',
      description: 'Keeps the copy for drill/request until drill/finish, at most this long.',
    },
  },
  operations: { update: { summary: 'Start a drill.', ...DR_OPERATION } },
});

export const sysDrillRequest = declareSys({
  path: 'replication/dr/drill/request',
  synopsis: 'Passes one request to the copy that a drill holds.',
  description: 'The copy authorizes the request by the token in its headers, as a primary does.',
  fields: {
    ...DR_OPERATION_TOKEN,
    ...ID,
    method: { type: 'string', default: 'GET', description: 'HTTP method.' },
    target: { type: 'string', required: true, description: 'Path and query, from /v1/ on.' },
    headers: { type: 'kvpairs', sensitive: true, description: 'HTTP headers.' },
    body: { type: 'string', default: '', sensitive: true, description: 'The body in base64.' },
  },
  operations: { update: { summary: 'Send a request to the copy.', ...DR_OPERATION } },
});

export const sysDrillFinish = declareSys({
  path: 'replication/dr/drill/finish',
  synopsis: 'Ends a drill.',
  description:
    'Adds the results of checks that ran elsewhere to a held drill. Without results it cancels the drill.',
  fields: {
    ...DR_OPERATION_TOKEN,
    ...ID,
    results: { type: 'any', description: 'List of results, each with name, passed, detail and duration_ms.' },
  },
  operations: { update: { summary: 'End the drill.', ...DR_OPERATION, status: 204 } },
});

export const sysDrillStatus = declareSys({
  path: 'replication/dr/drill/status',
  synopsis: 'Shows the running drill and the earlier ones.',
  description: 'Also gives the public key that verifies the records of this replication set.',
  operations: { read: { summary: 'Show the drills.', ...IN_BOTH_ROLES } },
});

export const sysDrillRecord = declareSys({
  path: 'replication/dr/drill/record/{id}',
  synopsis: 'Returns the signed record of a drill.',
  description:
    'Every cluster of the DR replication set has it. The ID of any other report gives the record of that one.',
  fields: { id: { type: 'string', in: 'path', description: 'ID of the drill.' } },
  operations: { read: { summary: 'Read the record.', ...IN_BOTH_ROLES } },
});

export const sysDrillVerify = declareSys({
  path: 'replication/dr/drill/verify',
  synopsis: 'Verifies that a cluster of this replication set signed a drill record.',
  description: 'Takes a record as drill/record returns it.',
  fields: {
    ...DR_OPERATION_TOKEN,
    record: { type: 'map', required: true, description: 'The record.' },
    signature: { type: 'string', pasted: true, required: true, description: 'Its signature.' },
    public_key: { type: 'string', description: 'Ignored: the cluster verifies with its own key.' },
  },
  operations: { update: { summary: 'Verify a record.', ...IN_BOTH_ROLES } },
});
