import { succeeded } from '../world/api.ts';
import { writes } from '../world/operations.ts';
import type { Invariant } from './checker.ts';

export const R25: Invariant = {
  id: 'R25',
  sentence: 'No request takes effect or is answered before an audit device has recorded it.',
  watch: (world) => {
    const lines = new Map<string, Set<string>>();
    /** The hashed token in the lines of each request, and the token that each hash stands for. */
    const hashes = new Map<string, string | undefined>();
    const tokens = new Map<string, string | undefined>();
    return {
      audited(machine, line) {
        const { type, request } = JSON.parse(line) as {
          type: string;
          request?: { id?: string; client_token?: string };
        };
        const key = `${machine.name}/${request?.id ?? ''}`;
        lines.getOrInsertComputed(key, () => new Set()).add(type);
        hashes.set(key, request?.client_token);
      },
      // While no audit device works, commands that manage the devices are recorded locally on the node: here, in its log.
      logged(machine, _level, message, fields) {
        if (message !== 'audit device operation') return;
        lines.set(`${machine.name}/${String(fields['request_id'])}`, new Set(['request', 'response']));
      },
      answered(machine, request, reply) {
        const hash = hashes.get(`${machine.name}/${request.id}`);
        if (hash !== undefined) {
          if (tokens.has(hash) && tokens.get(hash) !== request.token) {
            world.violate('R25', `${request.id} is in the audit trail under another token`);
          }
          tokens.set(hash, request.token);
        }
        const operation = world.operations.of(request);
        if (operation === undefined || !world.audited.has(machine.name)) return;
        // A refusal is a response too. A secondary, a cluster about to become one and a standby node have no audit log.
        const refused =
          operation.kind === 'intrude' &&
          reply.kind === 'answered' &&
          reply.status === 403 &&
          machine.vault?.core.nodeState() === 'active' &&
          !(operation.subject === 'sys/seal' && world.several.length > 0) &&
          !world.changesRole(machine, 1000);
        if (!succeeded(reply) && !refused) return;
        const types = lines.get(`${machine.name}/${request.id}`);
        if (types?.has('request') !== true || !types.has('response')) {
          world.violate(
            'R25',
            `#${operation.number} ${operation.kind} was answered ${operation.status} and is not in the audit trail`,
          );
        }
      },
      committed({ disk, fresh }) {
        if (!world.audited.has(disk.name)) return;
        // Calls in flight whose keys are known before they are answered.
        for (const operation of world.operations.all.slice(-40)) {
          if (operation.outcome !== 'open' || !writes(operation.kind) || operation.machine.name !== disk.name)
            continue;
          // Tokens also expire by themselves, and the key of one that is being created is not known yet.
          if (operation.kind === 'token' || operation.kind === 'revoke') continue;
          const key = world.operations.keyOf(operation);
          const done = fresh.some(({ record }) =>
            record.ops.some((op) => world.history.named(op.key) === key),
          );
          if (done && lines.get(`${disk.name}/${operation.requestId}`)?.has('request') !== true) {
            world.violate('R25', `#${operation.number} was written before it was in the audit trail`);
          }
        }
      },
    };
  },
};
