/** sys/capabilities: the capabilities of a given token. */
import { sysCapabilities } from '@holdfast/api/endpoints/sys-capabilities';
import { badRequest } from '../../base/refusal.ts';
import { lookupToken } from '../../model/tokens/lookup.ts';
import { systemRoute, tokenDeps } from '../kernel/core.ts';
import { aclOfToken, tokenOrGuest } from './acl-of-token.ts';
import { capabilitiesOn } from './capabilities-on.ts';

export const capabilitiesRoute = systemRoute(sysCapabilities, {
  update: async ({ tx, fields, core, request }) => {
    const { token } = fields;
    if (!token) throw badRequest('no token found');
    const entry = await tokenOrGuest(tx, core, (from) => lookupToken(from, tokenDeps(core), token));
    if (entry === undefined) throw badRequest('invalid token');
    return capabilitiesOn(
      { tx, fields, core, request },
      entry,
      await aclOfToken(tx, core, entry, request.charge),
    );
  },
});
