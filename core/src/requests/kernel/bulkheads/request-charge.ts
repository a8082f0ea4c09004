/**
 * Charges a request to its caller (base/charge.ts). A share of memory belongs to the caller and not to the mount that it names, or
 * anybody could use up a tenant's share with requests that are denied.
 */
import { anonymous, COPIES } from '../../../base/charge.ts';
import { inRanges } from '../../../base/cidr.ts';
import { jsonLength } from '../../../base/json-text.ts';
import { withDeadline } from '../../../base/scope.ts';
import { type Owner, ownerOf } from '../../../base/shares.ts';
import type { Request } from '../../../model/logical/request.ts';
import { storedToken } from '../../../model/tokens/lookup.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../core.ts';
import { hasEffect, type Pass } from '../matrix/pass.ts';
import { isOperatorPath } from './operator-paths.ts';

/** A transaction that reads more is a scan, and keeps little of it, unless it lists. */
const READ_BYTES_MAX = 8 * 1024 * 1024;
/** A response is held in parts, and then whole. */
const RESPONSE_COPIES = 2;
/** A node must also read bodies while its storage hangs. */
const LOOKUP_MS_MAX = 1000;
/** Requests without a token that operators send, such as a scrape of the metrics. */
const OPERATORS: Owner = ['operators'];

/** Returns the owner of a token before its request is read, or undefined if this node cannot tell that it is valid at `address`. */
export async function findOwner(core: Core, token: string, address: string): Promise<Owner | undefined> {
  const entry = await withDeadline(core.env.timers, LOOKUP_MS_MAX, 'the token lookup took too long', () =>
    core.store.read((tx) => storedToken(tx, tokenDeps(core), token)),
  ).catch(() => undefined);
  if (entry === undefined || (entry.boundCidrs.length > 0 && !inRanges(address, entry.boundCidrs)))
    return undefined;
  return ownerOfToken(entry);
}

/** Charges a request without a valid token. */
export function chargeAnonymous({ charge, namespace, path, remoteAddress }: Request): undefined {
  if (charge === undefined || charge.isIdentified) return;
  charge.identify(
    namespace === undefined && isOperatorPath(path) ? OPERATORS : anonymous('responses', remoteAddress),
  );
}

/** Begins a transaction of the request, and charges what it reads. */
export function chargeReads(pass: Pass, tx: ReadTx): void {
  const { charge, operation } = pass.request;
  if (charge === undefined) return;
  if (hasEffect(pass)) charge.commit();
  charge.restartSteps();
  tx.measure?.((bytes) =>
    charge.raise('reads', operation === 'list' ? bytes : COPIES * Math.min(bytes, READ_BYTES_MAX)),
  );
}

/** Charges the response before its transaction commits, so that a refusal changes nothing. */
export function chargeResponse({ request: { charge }, envelope, response }: Pass): void {
  if (charge === undefined) return;
  charge.confirm();
  charge.raise(
    'response',
    RESPONSE_COPIES * (response?.raw?.bytes.length ?? jsonLength(envelope ?? response?.bare)),
  );
}

/**
 * All tokens of an entity are one caller, and so are the children of a token. In the root namespace each entity is a tenant, and
 * the tokens without one are a single tenant, because a token can create any number of them.
 */
export function ownerOfToken(
  token: Pick<TokenEntry, 'namespace' | 'entityId' | 'id'> & { readonly parent?: string },
): Owner {
  const { namespace, entityId, parent, id } = token;
  return entityId ? ownerOf(namespace, entityId) : ownerOf(namespace, 'tokens', parent || id);
}
