/** sys/capabilities-self: the capabilities of the calling token. */

import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import { permissionDenied } from '../../base/refusal.ts';
import { aclBelow } from '../../model/policy/acl-below.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { systemRoute } from '../kernel/core.ts';
import { capabilitiesOn } from './capabilities-on.ts';
import { descendantNamed, namespaceAt } from './namespaces/given.ts';

export const capabilitiesSelfRoute = systemRoute(sysCapabilitiesSelf, {
  update: async ({ caller, tx, fields, core, request }) => {
    if (caller === undefined) throw permissionDenied();
    const given = descendantNamed(fields.namespace);
    if (given === '') return capabilitiesOn({ tx, fields, core, request }, caller.token, caller.acl);
    // An unknown namespace gets the same response, so that its name is not revealed.
    const below = await namespaceAt(tx, given);
    const acl = aclBelow(caller.acl, given);
    if (below)
      return capabilitiesOn({ tx: inNamespace(tx, below), fields, core, request }, caller.token, acl);
    return capabilitiesOn({ tx, fields, core, request }, { ...caller.token, entityId: '' }, acl);
  },
});
