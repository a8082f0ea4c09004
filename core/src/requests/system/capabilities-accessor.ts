/** sys/capabilities-accessor: the capabilities of the token behind an accessor. */
import { sysCapabilitiesAccessor } from '@holdfast/api/endpoints/sys-capabilities';
import { badRequest } from '../../base/refusal.ts';
import { lookupByAccessor } from '../../model/tokens/lookup.ts';
import { systemRoute, tokenDeps } from '../kernel/core.ts';
import { aclOfToken, tokenOrGuest } from './acl-of-token.ts';
import { capabilitiesOn } from './capabilities-on.ts';

export const capabilitiesAccessorRoute = systemRoute(sysCapabilitiesAccessor, {
  update: async ({ tx, fields, core, request }) => {
    const { accessor } = fields;
    if (!accessor) throw badRequest('missing accessor');
    const entry = await tokenOrGuest(tx, core, (from) => lookupByAccessor(from, tokenDeps(core), accessor));
    if (entry === undefined) throw badRequest('invalid accessor');
    return capabilitiesOn(
      { tx, fields, core, request },
      entry,
      await aclOfToken(tx, core, entry, request.charge),
    );
  },
});
