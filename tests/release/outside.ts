/** The directory, database and AWS account that `every-write.ts` expects, as servers on loopback. */

import type { Cleanup } from '../../tools/cluster/builder.ts';
import { startIam } from '../acceptance/iam.ts';
import { DATABASES } from '../proof/databases/servers.ts';
import { ROLE, startOpenLdap } from '../proof/ldap/servers.ts';

type Body = Readonly<Record<string, unknown>>;

export type Services = {
  /** The URL of the AWS account. It refuses what it does not know, so it also stands in for every other HTTP service. */
  readonly url: string;
  /** `body`, with these servers in place of invented or default addresses. */
  redirect(path: string, body: Body): Body;
};

export async function startServices(t: Cleanup, folder: string): Promise<Services> {
  const [iam, redis, ldap] = await Promise.all([
    startIam(),
    DATABASES.redis(t),
    startOpenLdap(t, ['rotated', 'gone', 'new', 'svc1', 'svc2', 'svc3', 'svc4']),
  ]);
  t.after(async () => iam[Symbol.dispose]());
  // The server signs every call with the first root key, which a rotation deletes.
  iam.aws.ownerOf = () => 'root';
  for (const name of ['new', 'gone']) iam.aws.addUser(name);
  for (const name of ['engine', 'other', 'app', 'rotated', 'gone', 'new'])
    await redis.run(`ACL SETUSER ${name} on >first +acl`);
  const url = iam.config.iam_endpoint;
  const replaced = (path: string, body: Body): Body | false => {
    if (body['url'] === 'ldap://directory.test') return path.startsWith('auth/') ? ldap.logins : ldap.engine;
    if (typeof body['creation_ldif'] === 'string') return ROLE;
    if (body['plugin_name'] === 'redis-database-plugin') return redis.config;
    if (body['access_key'] === '$awsKey') return iam.config;
    if (typeof body['kubernetes_host'] === 'string') return { kubernetes_host: url };
    if (body['type'] === 'file') return { options: { file_path: `${folder}/${path.replaceAll('/', '-')}` } };
    if (path === 'auth/github/config') return { base_url: url };
    const isAwsClient = path.endsWith('/config/client') && body['endpoint'] === undefined;
    return isAwsClient && { endpoint: url, iam_endpoint: url, sts_endpoint: url, sts_region: 'us-east-1' };
  };
  return { url, redirect: (path, body) => ({ ...body, ...replaced(path, body) }) };
}
