/** sys/capabilities, capabilities-accessor and capabilities-self: the capabilities of a given token, or of the caller's. */
import {
  sysCapabilities,
  sysCapabilitiesAccessor,
  sysCapabilitiesSelf,
} from '@holdfast/api/endpoints/sys-capabilities';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import { aclBelow } from '../../model/policy/acl-below.ts';
import { lookupByAccessor, lookupToken } from '../../model/tokens/lookup.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { systemRoute, tokenDeps } from '../kernel/core.ts';
import { aclOfToken, tokenOrGuest } from './acl-of-token.ts';
import { capabilitiesOn } from './capabilities-on.ts';
import { descendantNamed, namespaceAt } from './namespaces/given.ts';

export const capabilitiesRoute = systemRoute(sysCapabilities, {
  update: async (call) => {
    const { tx, fields, core, request } = call;
    const { token } = fields;
    if (!token) throw badRequest('no token found');
    const entry = await tokenOrGuest(tx, core, (from) => lookupToken(from, tokenDeps(core), token));
    if (entry === undefined) throw badRequest('invalid token');
    return capabilitiesOn(call, entry, await aclOfToken(tx, core, entry, request.charge));
  },
});

export const capabilitiesAccessorRoute = systemRoute(sysCapabilitiesAccessor, {
  update: async (call) => {
    const { tx, fields, core, request } = call;
    const { accessor } = fields;
    if (!accessor) throw badRequest('missing accessor');
    const entry = await tokenOrGuest(tx, core, (from) => lookupByAccessor(from, tokenDeps(core), accessor));
    if (entry === undefined) throw badRequest('invalid accessor');
    return capabilitiesOn(call, entry, await aclOfToken(tx, core, entry, request.charge));
  },
});

export const capabilitiesSelfRoute = systemRoute(sysCapabilitiesSelf, {
  update: async (call) => {
    const { caller, tx, fields } = call;
    if (caller === undefined) throw permissionDenied();
    const given = descendantNamed(fields.namespace);
    if (given === '') return capabilitiesOn(call, caller.token, caller.acl);
    // An unknown namespace gets the same response, so that its name is not revealed.
    const below = await namespaceAt(tx, given);
    const acl = aclBelow(caller.acl, given);
    if (below) return capabilitiesOn({ ...call, tx: inNamespace(tx, below) }, caller.token, acl);
    return capabilitiesOn(call, { ...caller.token, entityId: '' }, acl);
  },
});
