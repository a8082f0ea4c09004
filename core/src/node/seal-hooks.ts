/** The seal's callbacks: the data written at init, and how the seal drives the node. */

import { createDefaultMounts } from '../model/mounts/builtin.ts';
import { createDefaultPolicies } from '../model/policy/policies.ts';
import { createRootToken } from '../model/tokens/create.ts';
import { type Core, tokenDeps } from '../requests/kernel/core.ts';
import { recordVersion } from '../requests/system/version-history.ts';
import type { SealHooks } from '../storage/seal/control.ts';
import type { QuorumSubmissions } from '../storage/seal/key-proofs.ts';
import type { Node } from './node.ts';

/** The core and the node are built after the seal, so `parts` is called only when a hook runs. */
export function sealHooks(
  parts: () => { readonly core: Core; readonly node: Node },
  keyProofs: QuorumSubmissions,
): SealHooks {
  return {
    async prepare(tx) {
      await createDefaultMounts(tx, parts().core.env);
      await createDefaultPolicies(tx);
      await recordVersion(tx, parts().core);
    },
    createRootToken: (tx, prepared) => createRootToken(tx, tokenDeps(parts().core), prepared),
    initializing: (work) => parts().node.initialize(work),
    unsealed: () => parts().node.unsealed(),
    sealing: (next) => parts().node.sealing(next),
    sealed: () => parts().node.sealed(),
    isRunning: () => parts().node.isRunning(),
    isReopening: () => parts().node.isReopening(),
    writeAccess: () => parts().node.writeAccess(),
    proved: (nonce) => keyProofs.note({ nonce, time: parts().core.env.clock.now() }),
  };
}
