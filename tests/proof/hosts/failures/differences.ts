/** The rows of "When something fails" in docs/clients.md. */
import type { Difference } from './peers.ts';

const both = (outcome: string) => ({ Vault: outcome, OpenBao: outcome });
const DENIED = '403, permission denied';

export const NOT_RENEWED: Difference = {
  listed: 'A token may no longer be renewed',
  Holdfast: '400',
  ...both('500'),
};
export const PAST_MAXIMUM: Difference = {
  listed: NOT_RENEWED.listed,
  Holdfast: '400, past the max TTL',
  ...both('500, past the max TTL'),
};
export const USER_DELETED: Difference = {
  listed: 'The user or certificate role of a token',
  Holdfast: '400',
  ...both('204'),
};
export const CERT_ROLE_DELETED: Difference = { ...USER_DELETED, Vault: '400' };
export const OUTAGE: Difference = { listed: 'A login, a token renewal or', Holdfast: '500', ...both('400') };
export const UNANSWERED: Difference = { listed: 'An LDAP directory accepts', Holdfast: '500', Vault: '0' };
export const KUBERNETES_OUTAGE: Difference = {
  listed: 'A Kubernetes login',
  Holdfast: '500',
  ...both(DENIED),
};
export const NO_REVIEW: Difference = {
  listed: 'A Kubernetes token is renewed',
  Holdfast: '200, 1h, renewable',
  OpenBao: DENIED,
};
export const OTHER_ADDRESS: Difference = {
  listed: 'A token is used outside',
  Holdfast: '403, invalid token, permission denied',
  ...both(DENIED),
};
export const ALREADY_GONE: Difference = { listed: 'A lease is revoked whose', Holdfast: '204', Vault: '400' };
export const NO_USER_CHECK: Difference = {
  listed: 'Only the period of an AWS static role',
  Holdfast: '200',
  Vault: '500',
};
export const KEY_LEFT: Difference = {
  listed: 'An AWS static role is deleted',
  Holdfast: '200',
  Vault: '500',
};
export const NO_ISSUER: Difference = { listed: 'A PKI mount has no issuer', Holdfast: '400', ...both('500') };
export const STILL_REVOKING: Difference = {
  listed: 'A lease whose revocation has failed',
  Holdfast: '200, 0h',
  ...both('200, 1h, renewable'),
};

/** The peers answer as for any other lease. */
export function revokedLease(theirs: string): Difference {
  return { listed: STILL_REVOKING.listed, Holdfast: '400, lease expired', ...both(theirs) };
}
