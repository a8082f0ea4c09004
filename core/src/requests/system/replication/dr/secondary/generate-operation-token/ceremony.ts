import { badRequest } from '../../../../../../base/refusal.ts';
import type { TokenCeremony } from '../../../../../../storage/seal/ceremonies.ts';
import type { Core } from '../../../../../kernel/core.ts';

/**
 * Only a cluster that serves nobody has operation tokens: a DR secondary, and a primary that was replaced. A sealed node
 * does not know yet and refuses by itself.
 */
export function operationTokenCeremony(core: Core): TokenCeremony {
  if (core.nodeState() === 'active') throw badRequest('Not a DR secondary.');
  return core.ceremonies.drOperationToken;
}
