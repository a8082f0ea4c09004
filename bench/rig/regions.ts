/** Performance replication as an operator drives it, over a link that can be delayed and counted. */
import { Random } from '../../tests/chaos/random.ts';
import { Relay } from '../../tests/chaos/relay.ts';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import type { Run } from '../measurement.ts';
import { clientOf } from './client.ts';
import type { Server } from './server.ts';

export const PERFORMANCE = 'sys/replication/performance';
export const SECONDARY_ID = 'region';
export const LOGIN_PATH = 'auth/approle/login';

const SYNC_MS_MAX = 1_800_000;

export class Regions {
  readonly primary: Server;
  readonly link: Relay;
  /** The body of an AppRole login that may do everything, on either cluster. */
  readonly login: string;

  private constructor(primary: Server, link: Relay, login: string) {
    this.primary = primary;
    this.link = link;
    this.login = login;
  }

  static async around(run: Run, primary: Server): Promise<Regions> {
    const { client, node } = primary;
    const link = await Relay.open(new Random(1));
    run.cleanup.defer(() => link.close());
    link.forwardTo(node.clusterPort);
    const policy = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
    await client.call('PUT', 'sys/policies/acl/all', { policy });
    await client.call('POST', 'sys/auth/approle', { type: 'approle' });
    await client.call('POST', 'auth/approle/role/all', { token_policies: ['all'], token_ttl: '24h' });
    const { role_id } = (await client.json('GET', 'auth/approle/role/all/role-id')).data;
    const { secret_id } = (await client.json('POST', 'auth/approle/role/all/secret-id', {})).data;
    await client.call('POST', `${PERFORMANCE}/primary/enable`, { primary_cluster_addr: link.address });
    const regions = new Regions(primary, link, JSON.stringify({ role_id, secret_id }));
    await regions.#logIn(primary);
    return regions;
  }

  /** Makes a fresh server a performance secondary, waits until it has caught up, and logs its client in. */
  async join(secondary: Server): Promise<Server> {
    const { primary } = this;
    const made = await primary.client.json('POST', `${PERFORMANCE}/primary/secondary-token`, {
      id: SECONDARY_ID,
    });
    const activation = { token: made.wrap_info.token, ca_file: primary.node.tls.caFile };
    await secondary.client.call('POST', `${PERFORMANCE}/secondary/enable`, activation);
    await this.inStep(secondary);
    await this.#logIn(secondary);
    return secondary;
  }

  /** Waits until the secondary has every shared write, and the Merkle roots match. */
  async inStep(secondary: Server): Promise<void> {
    const matches = async () => {
      const [ours, theirs] = [await statusOf(this.primary), await statusOf(secondary)];
      return (
        theirs.state === 'stream-wals' &&
        theirs.last_remote_wal === ours.last_performance_wal &&
        theirs.merkle_root === ours.merkle_root
      );
    };
    await until('the secondary is in step', matches, SYNC_MS_MAX);
  }

  async #logIn(server: Server): Promise<void> {
    const { address, tls } = server.node;
    const { auth } = await clientOf(address, tls.caFile, '').json('POST', LOGIN_PATH, this.login);
    server.keys = { share: this.primary.keys.share, token: auth.client_token };
  }
}

export async function statusOf({ client }: Server): Promise<AnyJson> {
  return (await client.json('GET', `${PERFORMANCE}/status`)).data;
}
