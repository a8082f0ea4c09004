/** What the workloads of `fleet` share on one cluster. The first workload that needs a part sets it up. */
import type { Run } from '../measurement.ts';
import type { Client } from '../rig/client.ts';
import { anyOf, type Clients } from '../rig/clients.ts';
import type { Call } from '../rig/load.ts';
import { IdentityProvider, logIn, PEOPLE_MOUNT, policyOf, teamName } from '../rig/people.ts';
import type { RaftCluster } from '../rig/raft.ts';

export type StageSizes = Readonly<Record<'policies' | 'entities' | 'keys', number>>;

export class Stage {
  readonly run: Run;
  readonly cluster: RaftCluster;
  /** A client with the root token, which no measured request uses. */
  readonly client: Client;
  readonly sizes: StageSizes;
  readonly provider = new IdentityProvider();

  constructor(run: Run, cluster: RaftCluster, client: Client, sizes: StageSizes) {
    this.run = run;
    this.cluster = cluster;
    this.client = client;
    this.sizes = sizes;
  }

  /** A token with the policy `all`. */
  readonly token = once(() =>
    this.#tokenWith('all', 'path "*" { capabilities = ["create", "read", "update", "list"] }'),
  );

  /** One token for each team, with the team's policy. */
  readonly teamTokens = once(async () => {
    const tokens: string[] = [];
    await this.client.many(this.sizes.policies, async (n) => {
      tokens[n] = await this.#tokenWith(teamName(n), policyOf(teamName(n)));
    });
    return tokens;
  });

  /** Users who share a templated policy. */
  readonly people = once(async () => {
    const { client, provider, sizes } = this;
    await this.post('sys/policies/acl/own', { policy: policyOf('{{identity.entity.id}}') });
    await this.post(`sys/auth/${PEOPLE_MOUNT}`, { type: 'jwt' });
    await provider.configure(client, PEOPLE_MOUNT, ['own']);
    return logIn(
      client,
      Array.from({ length: sizes.entities }, (_, n) => provider.login(PEOPLE_MOUNT, n)),
    );
  });

  readonly transit = once(() => this.post('sys/mounts/transit', { type: 'transit' }));

  post(path: string, body: unknown): Promise<unknown> {
    return this.client.call('POST', path, body);
  }

  /** Clients that repeat one request with `token`. */
  async repeating(path: string, body?: unknown): Promise<Clients> {
    return anyOf([{ path, token: await this.token(), body: JSON.stringify(body) ?? '' }]);
  }

  /** Enables an AppRole mount, and returns its login request. */
  async appRole(mount: string, policy: string): Promise<Call> {
    const role = `auth/${mount}/role/app`;
    await this.post(`sys/auth/${mount}`, { type: 'approle' });
    await this.post(role, { token_policies: [policy] });
    const { role_id } = (await this.client.json('GET', `${role}/role-id`)).data;
    const { secret_id } = (await this.client.json('POST', `${role}/secret-id`, {})).data;
    return { path: `auth/${mount}/login`, body: JSON.stringify({ role_id, secret_id }) };
  }

  async #tokenWith(name: string, policy: string): Promise<string> {
    await this.post(`sys/policies/acl/${name}`, { policy });
    const wish = { policies: [name], ttl: '10h' };
    return (await this.client.json('POST', 'auth/token/create-orphan', wish)).auth.client_token;
  }
}

function once<T>(create: () => Promise<T>): () => Promise<T> {
  let created: Promise<T> | undefined;
  return () => (created ??= create());
}
