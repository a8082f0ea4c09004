import { succeeded } from '../world/api.ts';
import type { Invariant } from './checker.ts';

/** The paths that need no token in any state. None reveals a secret, or changes anything except submitted key shares. */
const OPEN: readonly RegExp[] = [
  /^sys\/(health|seal-status|unseal|init|leader|ha-status)$/,
  /^(\w+\/)?auth\/\w+\/login(\/|$)/,
  /^sys\/replication(\/dr|\/performance)?\/status$/,
  /^sys\/(generate-root|rekey|wrapping)\//,
  /^sys\/replication\/dr\/secondary\/(generate-operation-token)\//,
];

export const R24: Invariant = {
  id: 'R24',
  sentence: 'Without a token only a fixed list of paths responds, and with one only what its policies allow.',
  watch: (world) => ({
    acknowledged({ kind, machine }) {
      if (kind === 'wrong-token') world.violate('R24', `${machine.name} obeyed an order with a wrong token`);
    },
    answered(machine, request, reply) {
      if (!succeeded(reply)) return;
      // A caller whose token allows none of these paths.
      const intruder = world.operations.of(request)?.kind === 'intrude';
      if (request.token !== undefined && !intruder) return;
      if ('dr_operation_token' in request.body || OPEN.some((path) => path.test(request.path))) return;
      world.violate('R24', `${machine.name} answered ${request.operation} ${request.path} to a stranger`);
    },
  }),
};
