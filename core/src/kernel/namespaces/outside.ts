/**
 * What a mount in a namespace may use of the outside world. Its administrator chooses the hosts that it calls, so it must not
 * send them the server's own credentials.
 */
import type { Namespace } from '../../base/namespace.ts';
import type { Outside } from '../../base/outside.ts';

export type OutsideDeps = {
  readonly outside: Outside;
  /** `allow_server_credentials_in_namespaces`. */
  readonly sharesCredentials?: boolean | undefined;
};

export function outsideOf(
  { outside, sharesCredentials }: OutsideDeps,
  namespace: Namespace | undefined,
): Outside {
  if (namespace === undefined || sharesCredentials) return outside;
  const { aws, databases } = outside;
  return {
    ...outside,
    podFiles: async () => ({ caPem: (await outside.podFiles()).caPem, token: undefined }),
    ...(aws && { aws: { call: (call, signal) => aws.call(call, signal), retries: aws.retries } }),
    ...(databases && {
      databases: {
        session: (lane, target, signal, work) =>
          databases.session(lane, { ...target, isConfined: true }, signal, work),
      },
    }),
  };
}
