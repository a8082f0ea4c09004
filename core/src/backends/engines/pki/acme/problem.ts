/** The errors of ACME (RFC 8555, section 6.7). */
import { JWS_ALGORITHMS } from '../../../../base/jws.ts';
import { Refusal } from '../../../../base/refusal.ts';
import type { Json } from '../../../../model/logical/request.ts';

const STATUSES = {
  accountDoesNotExist: 400,
  alreadyRevoked: 400,
  badCSR: 400,
  badNonce: 400,
  badPublicKey: 400,
  badRevocationReason: 400,
  badSignatureAlgorithm: 400,
  connection: 400,
  dns: 400,
  externalAccountRequired: 401,
  incorrectResponse: 400,
  invalidContact: 400,
  malformed: 400,
  orderNotReady: 403,
  rateLimited: 429,
  rejectedIdentifier: 400,
  serverInternal: 500,
  unauthorized: 401,
  unsupportedIdentifier: 400,
} as const;

type Kind = keyof typeof STATUSES;

/** Builds a Refusal that is sent as an ACME problem document of this type. */
export function problem(kind: Kind, detail: string, status: number = STATUSES[kind]): Refusal {
  return new Refusal(status, detail, {
    type: `urn:ietf:params:acme:error:${kind}`,
    ...(kind === 'badSignatureAlgorithm' && { algorithms: [...JWS_ALGORITHMS.keys()] }),
  });
}

/** Converts a Refusal to a problem document. One from the rest of the engine gets its type from its status. */
export function problemDocument({ status, message, body }: Refusal): Json {
  return {
    ...(body ?? problem(status < 429 ? 'malformed' : 'serverInternal', message).body),
    detail: message,
    status,
  };
}

/** Returns a `catch` handler that gives a 400 from the rest of the engine this problem type. */
export function refusedAs(kind: Kind): (failure: unknown) => never {
  return (failure) => {
    throw failure instanceof Refusal && failure.status === 400 ? problem(kind, failure.message) : failure;
  };
}
