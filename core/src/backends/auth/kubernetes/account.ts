/** Whose a token of Kubernetes is: a service account, as its claims name it in the old and in the present form. */
import { membersOf } from '../jose/answer.ts';
import type { Claims } from '../jose/signed-token.ts';

export type ServiceAccount = {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  /** Of a token that is kept in a secret; '' for those of pods. */
  readonly secretName: string;
};

const OLD = 'kubernetes.io/serviceaccount/';

/** What Kubernetes allows (RFC 1123): nothing that means something in a path or between colons. */
const NAME = /^[a-z0-9][a-z0-9.-]*$/;

/** Undefined when the claims name none. */
export function serviceAccountOf(claims: Claims): ServiceAccount | undefined {
  const text = (value: unknown) => (typeof value === 'string' ? value : '');
  const { namespace, serviceaccount } = membersOf(claims['kubernetes.io']);
  const present = membersOf(serviceaccount);
  const isOld = claims['kubernetes.io'] === undefined;
  const account = {
    name: text(isOld ? claims[`${OLD}service-account.name`] : present['name']),
    namespace: text(isOld ? claims[`${OLD}namespace`] : namespace),
    uid: text(isOld ? claims[`${OLD}service-account.uid`] : present['uid']),
    secretName: text(claims[`${OLD}secret.name`]),
  };
  return NAME.test(account.name) && NAME.test(account.namespace) && account.uid !== '' ? account : undefined;
}

/** The groups in which Kubernetes has each service account of a namespace. */
export function groupsOfNamespace(namespace: string): readonly string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'];
}
