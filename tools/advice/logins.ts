/** The identity providers of the logins, and the credentials that they have issued to the reader. */
import { DocumentSigner } from '@holdfast/core/backends/auth/aws/testing/signer';
import { CLIENT, signer, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { addInstance, arnOf, DOCUMENT, sessionReply } from '@holdfast/core/testing/backends/aws-auth';
import { freePort } from '../cluster/ports.ts';
import { mount, primary } from './clusters.ts';
import { World } from './world.ts';

export async function provider({ env, services }: World) {
  const issuer = await testIssuer(env.crypto, 'https://id.example.com/realms/acme', env.clock.now);
  services.push(issuer);
  return issuer;
}

export async function oidc(world: World): Promise<void> {
  const { url } = await world.once(provider);
  await mount('auth/oidc', 'oidc', {
    config: { oidc_discovery_url: url, oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret },
    'role/engineering': { user_claim: 'sub', allowed_redirect_uris: 'http://localhost:8250/oidc/callback' },
  })(world);
}

/** Where the command listens in place of port 8250. */
export async function callbackPort({ cleanup }: World): Promise<number> {
  const port = await freePort();
  World.ports.add(port);
  cleanup.defer(() => void World.ports.delete(port));
  return port;
}

/** What a browser does with the provider's address. */
export async function browse(world: World, address: string): Promise<void> {
  const { uri, ...query } = (await world.once(provider)).logIn(address, { sub: 'ann', groups: ['payments'] });
  const callback = uri.replace('localhost:8250', `127.0.0.1:${await world.once(callbackPort)}`);
  await (await fetch(`${callback}?${new URLSearchParams(query)}`)).text();
}

export async function kubernetes(world: World): Promise<void> {
  const api = testApiServer('https://kubernetes.test');
  world.services.push(api);
  api.accounts.set('u1', { namespace: 'shop', name: 'app' });
  await mount('auth/kubernetes', 'kubernetes', {
    config: { kubernetes_host: api.url },
    'role/my-app': { bound_service_account_names: 'app', bound_service_account_namespaces: 'shop' },
  })(world);
  const { sign } = await signer(world.env.crypto, 'ES256');
  const iat = Math.floor(world.env.clock.now() / 1000);
  const account = { namespace: 'shop', serviceaccount: { name: 'app', uid: 'u1' } };
  world.writeFile('pod.jwt', await sign({ iat, exp: iat + 3600, 'kubernetes.io': account }));
}

/** An EC2 instance with the IAM role `web`. */
export async function aws(world: World): Promise<void> {
  const site = await world.once(primary);
  const { accessKeyId, secretAccessKey } = world.aws.addUser('auth');
  const amazon = new DocumentSigner('rsa');
  addInstance(world.aws)({ vpcId: 'vpc-0a1b2c3d' });
  world.aws.roles.set('web', { RoleId: 'AROAWEB', Arn: arnOf('role/web') });
  world.services.push({ url: 'https://sts.amazonaws.com', answer: async () => sessionReply() });
  await mount('auth/aws', 'aws', {
    'role/web': { bound_iam_principal_arn: arnOf('role/web'), resolve_aws_unique_ids: false },
  })(world);
  await site.write('auth/aws/config/client', { access_key: accessKeyId, secret_key: secretAccessKey });
  await site.write('auth/aws/config/certificate/test', { aws_public_cert: amazon.certificate });
  world.writeFile('rsa2048', amazon.pkcs7(DOCUMENT).pkcs7);
  world.writeFile('nonce', 'first');
}

export async function clientCertificate(world: World): Promise<void> {
  await mount('clients', 'pki', {
    'root/generate/internal': { common_name: 'Clients', key_type: 'ec', ttl: '87600h' },
    'roles/any': { allow_any_name: true, key_type: 'ec', ttl: '87000h' },
  })(world);
  const issued = await (await world.once(primary)).write('clients/issue/any', {
    common_name: 'shop.example.com',
  });
  world.writeFile('clients-ca.pem', issued.issuing_ca);
  for (const file of ['shop.pem', 'cert.pem']) world.writeFile(file, issued.certificate);
  for (const file of ['shop-key.pem', 'key.pem']) world.writeFile(file, issued.private_key);
  await mount('auth/cert', 'cert', { 'certs/shop': { certificate: issued.issuing_ca } })(world);
}
