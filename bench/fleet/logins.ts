/** The logins of `fleet` that need more than a role. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import type { Run } from '../measurement.ts';
import { anyOf, type Clients, eachOf } from '../rig/clients.ts';
import { AUDIENCE, logIn, teamName } from '../rig/people.ts';
import type { Stage } from './stage.ts';

const JWT_USERS = 20;
const EXTERNAL_GROUPS = 10;
const GROUPS_PER_JWT = 5;
const ACCOUNT = { username: 'system:serviceaccount:shop:web', uid: 'account-1' };
/** The idle timeout of kube-apiserver. */
const IDLE_TIMEOUT_MS = 90_000;

/** Returning users, whose external groups do not change. */
export async function jwtLogin(stage: Stage): Promise<Clients> {
  const { client, provider } = stage;
  await stage.post('sys/auth/jwt', { type: 'jwt' });
  await provider.configure(client, 'jwt');
  const { accessor } = (await client.json('GET', 'sys/auth/jwt')).data;
  const teams = Array.from({ length: EXTERNAL_GROUPS }, (_, n) => teamName(n));
  for (const name of teams) {
    const group = { name: `external-${name}`, type: 'external', policies: [name] };
    const { id } = (await client.json('POST', 'identity/group', group)).data;
    await stage.post('identity/group-alias', { name, mount_accessor: accessor, canonical_id: id });
  }
  const calls = Array.from({ length: JWT_USERS }, (_, n) =>
    provider.login('jwt', n, teams.slice(n % GROUPS_PER_JWT).slice(0, GROUPS_PER_JWT)),
  );
  await logIn(client, calls);
  return eachOf(calls);
}

export async function kubernetesLogin(stage: Stage): Promise<Clients> {
  const jwt = stage.provider.jwt({
    sub: ACCOUNT.username,
    'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'web', uid: ACCOUNT.uid } },
  });
  await stage.post('sys/auth/kubernetes', { type: 'kubernetes' });
  await stage.post('auth/kubernetes/config', {
    ...(await startTokenReviews(stage.run)),
    token_reviewer_jwt: jwt,
    disable_local_ca_jwt: true,
  });
  await stage.post('auth/kubernetes/role/web', {
    bound_service_account_names: ['web'],
    bound_service_account_namespaces: ['shop'],
    audience: AUDIENCE,
  });
  return anyOf([{ path: 'auth/kubernetes/login', body: JSON.stringify({ role: 'web', jwt }) }]);
}

export async function certLogin(stage: Stage): Promise<Clients> {
  const certificate = await writeTlsFiles(mkdtempSync(join(stage.run.scratch, 'client-')));
  await stage.post('sys/auth/cert', { type: 'cert' });
  await stage.post('auth/cert/certs/host', { certificate: readFileSync(certificate.caFile, 'utf8') });
  return { ...anyOf([{ path: 'auth/cert/login', body: JSON.stringify({ name: 'host' }) }]), certificate };
}

/** Starts a TokenReview API that accepts every token, and returns the mount's settings for it. */
async function startTokenReviews(run: Run) {
  const tls = await writeTlsFiles(mkdtempSync(join(run.scratch, 'kubernetes-')));
  const review = JSON.stringify({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    status: { authenticated: true, audiences: [AUDIENCE], user: ACCOUNT },
  });
  const headers = { 'content-type': 'application/json', 'content-length': review.length };
  const server = createServer(
    { cert: readFileSync(tls.certFile), key: readFileSync(tls.keyFile), keepAliveTimeout: IDLE_TIMEOUT_MS },
    (request, response) => request.resume().once('end', () => response.writeHead(201, headers).end(review)),
  );
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  run.cleanup.defer(() => void server.close());
  return {
    kubernetes_host: `https://127.0.0.1:${port}`,
    kubernetes_ca_cert: readFileSync(tls.caFile, 'utf8'),
  };
}
