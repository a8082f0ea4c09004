/** A fake Kubernetes API server with the endpoints that logins use. It handles requests in core's format. */
import type { HttpReply, OutboundRequest } from '../../../../base/outside.ts';
import { reply } from '../../../../base/testing/outside.ts';
import { readToken } from '../../jose/signed-token.ts';

type Members = Readonly<Record<string, unknown>>;

export const REVIEWER = 'reviewer-token';

/** Service accounts by UID. A token is valid while its service account exists. */
export function testApiServer(url: string) {
  const accounts = new Map<
    string,
    { readonly namespace: string; readonly name: string; readonly annotations?: Members }
  >();
  const asked: { readonly path: string; readonly bearer: string }[] = [];
  const labels: Record<string, Members> = {};

  function review({
    token,
    audiences = [],
  }: {
    readonly token: string;
    readonly audiences?: readonly string[];
  }) {
    const read = readToken(token);
    const claims = typeof read === 'string' ? {} : read.claims;
    const { serviceaccount } = (claims['kubernetes.io'] ?? {}) as { serviceaccount?: { uid: string } };
    const uid = serviceaccount?.uid ?? String(claims['kubernetes.io/serviceaccount/service-account.uid']);
    const account = accounts.get(uid);
    if (account === undefined) return { authenticated: false, error: 'no such service account' };
    const username = `system:serviceaccount:${account.namespace}:${account.name}`;
    const groups = ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`];
    return { authenticated: true, user: { username, uid, groups }, audiences };
  }

  return {
    url,
    accounts,
    asked,
    labels,
    async answer({ url: asks, headers = {}, body = '' }: OutboundRequest): Promise<HttpReply> {
      const path = asks.slice(url.length);
      asked.push({ path, bearer: headers['authorization']?.replace('Bearer ', '') ?? '' });
      if (path === '/apis/authentication.k8s.io/v1/tokenreviews') {
        return reply({ kind: 'TokenReview', status: review(JSON.parse(body).spec) }, 201);
      }
      const [, namespace = '', name] =
        /^\/api\/v1\/namespaces\/([^/]+)(?:\/serviceaccounts\/([^/]+))?$/.exec(path) ?? [];
      if (name === undefined) return reply({ metadata: { labels: labels[namespace] } });
      const found = [...accounts.values()].find((one) => one.namespace === namespace && one.name === name);
      return reply({ metadata: { annotations: found?.annotations } });
    },
  };
}
