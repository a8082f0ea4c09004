/** Reads the service account from a Kubernetes token's claims, in the legacy and the current format. */
import { objectOf } from '@holdfast/api/values';
import type { Claims } from '../jose/signed-token.ts';

export type ServiceAccount = {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  /** The name of the Secret that holds the token; '' for pod tokens. */
  readonly secretName: string;
};

const OLD = 'kubernetes.io/serviceaccount/';

/** The names that Kubernetes allows (RFC 1123). They contain no path or colon separators. */
const NAME = /^[a-z0-9][a-z0-9.-]*$/;

/** Returns the service account, or undefined if the claims name none. */
export function serviceAccountOf(claims: Claims): ServiceAccount | undefined {
  const text = (value: unknown) => (typeof value === 'string' ? value : '');
  const { namespace, serviceaccount } = objectOf(claims['kubernetes.io']);
  const present = objectOf(serviceaccount);
  const isOld = claims['kubernetes.io'] === undefined;
  const account = {
    name: text(isOld ? claims[`${OLD}service-account.name`] : present['name']),
    namespace: text(isOld ? claims[`${OLD}namespace`] : namespace),
    uid: text(isOld ? claims[`${OLD}service-account.uid`] : present['uid']),
    secretName: text(claims[`${OLD}secret.name`]),
  };
  return NAME.test(account.name) && NAME.test(account.namespace) && account.uid !== '' ? account : undefined;
}

/** Returns the Kubernetes groups to which every service account of a namespace belongs. */
export function groupsOfNamespace(namespace: string): readonly string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'];
}
