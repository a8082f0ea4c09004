/** sys/sealwrap: what the seal itself protects, besides the barrier. */
import { declareSys } from '../endpoint.ts';
import { CONTROL } from './sys-states.ts';

export const sysSealwrapRewrap = declareSys({
  path: 'sealwrap/rewrap',
  synopsis: 'Wraps the root key again with the current key of every seal, or shows whether it is.',
  description: `The seal protects one entry directly: the root key, which protects the rest. The active node rewraps it
automatically after a seal was added or removed, or its key was rotated. A Shamir seal has nothing to rewrap.`,
  operations: {
    read: { summary: 'Show the state of the rewrap.', ...CONTROL },
    update: { summary: 'Rewrap the root key, and wait for the result.', status: 204, ...CONTROL },
  },
});
