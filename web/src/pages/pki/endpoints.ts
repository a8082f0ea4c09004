/** The declarations of PKI by their paths. */
import type { Endpoint } from '@holdfast/api';
import * as certificates from '@holdfast/api/endpoints/pki';
import * as acme from '@holdfast/api/endpoints/pki-acme';
import * as issuers from '@holdfast/api/endpoints/pki-issuers';
import * as revocation from '@holdfast/api/endpoints/pki-revocation';
import { declaredBy } from '../../declared.ts';

const declared = declaredBy(Object.values({ ...certificates, ...acme, ...issuers, ...revocation }).flat());

/** Returns the declaration of the PKI endpoint at `path`, such as `roles/{name}`. Throws if there is none. */
export function pki(path: string): Endpoint {
  const endpoint = declared.at(path);
  if (endpoint === undefined) throw new Error(`PKI has no endpoint ${path}`);
  return endpoint;
}
