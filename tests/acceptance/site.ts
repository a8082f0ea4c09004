/** Sites for acceptance tests: real processes, initialised and unsealed, removed when the test ends. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Answer, AnyJson } from '../../tools/cluster/api.ts';
import { Cluster, type KeyShares } from '../../tools/cluster/cluster.ts';
import { ClusterNode, type NodeOptions, until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { Site } from '../../tools/cluster/site.ts';

export { Site };

/** The owner that removes a site at the end: a test, or a chaos run. */
export type Cleanup = { readonly name?: string; after(end: () => Promise<void>): void };

/** Vault's warnings, which clients compare word for word. */
export const W1 =
  'This cluster is being enabled as a primary for replication. Vault will be unavailable for a brief period and will resume service shortly.';
export const W2 =
  'Vault has successfully found secondary information; it may take a while to perform setup tasks. Vault will be unavailable until these tasks and initial sync complete.';
export const W3 =
  'This cluster is being promoted to a replication primary. Vault will be unavailable for a brief period and will resume service shortly.';
export const W4 =
  'This cluster is being demoted to a replication secondary. Vault will be unavailable for a brief period and will resume service shortly.';
export const W5 =
  'This cluster is having replication disabled. Vault will be unavailable for a brief period and will resume service shortly.';
export const PATH_DISABLED = 'path disabled in replication DR secondary mode';

export type SiteOptions = Partial<NodeOptions> &
  KeyShares & {
    /** The stanza of an auto seal. The site's keys are then recovery keys. */
    readonly seal?: string;
  };

/** A `static` seal with a new key. */
export function staticSeal(keyId = 'one'): string {
  return `seal "static" {\n  current_key_id = "${keyId}"\n  current_key    = "${randomBytes(32).toString('hex')}"\n}`;
}

/** A `transit` seal with a new key on `service`. */
export async function transitSeal(service: Site): Promise<string> {
  await service.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await service.must('POST', 'transit/keys/unseal', {});
  return `seal "transit" {
  address     = "${service.node.address}"
  token       = "${service.rootToken}"
  tls_ca_cert = "${service.node.tls.caFile}"
  mount_path  = "transit/"
  key_name    = "unseal"
}`;
}

export async function startUninitialized(
  t: Cleanup,
  name: string,
  options: Partial<NodeOptions> = {},
): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), `holdfast-${name}-`));
  const node = await ClusterNode.create({ name, folder, ...options });
  t.after(async () => {
    await node.retire();
    rmSync(folder, { recursive: true, force: true });
  });
  await node.start();
  return new Site(node);
}

/** A started, initialised, unsealed site. */
export async function startSite(t: Cleanup, name: string, options: SiteOptions = {}): Promise<Site> {
  const shape = process.env['HOLDFAST_TEST_SHAPE'];
  if (shape) {
    assert.equal(shape, 'production', 'HOLDFAST_TEST_SHAPE names an unknown shape');
    const site = await (await import('./production-site.ts')).startProductionSite(t, name, options);
    if (site !== undefined) return site;
  }
  const extraConfig = [options.extraConfig, options.seal].join('\n');
  const site = await startUninitialized(t, name, { ...options, extraConfig });
  await new Cluster(name, [site]).initialize(options);
  return site;
}

/** Enables `a` as a DR primary unless it is one, and returns an activation token for `id`. */
export async function activationToken(a: Site, id: string, ttl?: string): Promise<string> {
  if ((await a.drStatus()).mode === 'disabled') await a.must('POST', 'sys/replication/dr/primary/enable', {});
  const answer = await a.must('POST', 'sys/replication/dr/primary/secondary-token', {
    id,
    ...(ttl && { ttl }),
  });
  return answer.wrap_info.token;
}

/** Enables `b` as a DR secondary with an activation token of `a`. Does not wait for the initial sync. */
export async function activate(a: Site, b: Site, token: string, fields = {}): Promise<void> {
  const request = { token, ca_file: a.node.tls.caFile, ...fields };
  await b.must('POST', 'sys/replication/dr/secondary/enable', request);
}

/** Makes `b` a DR secondary of `a` and waits until it follows. From then on `b` has the keys and token of `a`. */
export async function follow(a: Site, b: Site, id = 'secondary', fields = {}): Promise<void> {
  await activate(a, b, await activationToken(a, id), fields);
  b.useKeysOf(a);
  await settled(a, b);
}

export async function startPair(
  t: Cleanup,
  options: Parameters<typeof startSite>[2] = {},
): Promise<{ a: Site; b: Site }> {
  const [a, b] = await Promise.all([startSite(t, 'a', options), startSite(t, 'b', options)]);
  await a.must('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  await follow(a, b);
  return { a, b };
}

const OPERATION = 'sys/replication/dr/secondary/generate-operation-token';

/** XOR of the ASCII OTP with the unpadded base64 response (the form since Vault 0.11.2). */
export function decodeModern(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, 'base64');
  return Buffer.from(bytes.map((byte, i) => byte ^ otp.charCodeAt(i))).toString('latin1');
}

let ceremonies = 0;

/**
 * Linux treats every address in 127/8 as local. Each key ceremony uses another one, because the server limits the attempts per
 * address.
 */
function ownAddress(site: Site): { readonly localAddress?: string } {
  if (process.platform !== 'linux' || !/^127\.(?:0\.0\.1$|10\.)/.test(site.node.host)) return {};
  ceremonies += 1;
  return { localAddress: `127.1.${(ceremonies >> 8) & 255}.${ceremonies & 255}` };
}

/** Generates a DR operation token on `b` with a quorum of its keys. A hardened listener also asks for `token`. */
export async function operationToken(b: Site, token = ''): Promise<string> {
  const open = { token, ...ownAddress(b) };
  const attempt = await b.must('PUT', `${OPERATION}/attempt`, {}, open);
  let answer = attempt;
  for (const key of b.keys.slice(0, b.threshold)) {
    answer = await b.must('PUT', `${OPERATION}/update`, { key, nonce: attempt.nonce }, open);
  }
  assert.equal(answer.complete, true);
  return decodeModern(answer.encoded_token, attempt.otp);
}

/** Promotes `b` and waits until it serves as a primary. */
export async function promote(
  b: Site,
  token?: string,
  extra: Record<string, unknown> = {},
): Promise<AnyJson> {
  const answer = await b.must(
    'POST',
    'sys/replication/dr/secondary/promote',
    { dr_operation_token: token ?? (await operationToken(b)), ...extra },
    { token: '' },
  );
  await until(`${b.node.name} serves`, async () => {
    const health = await b.call('GET', 'sys/health', undefined, { token: '' });
    return health.status === 200 && health.json.replication_dr_mode === 'primary';
  });
  return answer;
}

/** Demotes `a`, points it at `b` by update-primary, and waits until it follows. */
export async function rejoin(a: Site, b: Site, id: string): Promise<AnyJson> {
  if ((await a.drStatus()).mode === 'primary') await a.must('POST', 'sys/replication/dr/primary/demote', {});
  const token = await activationToken(b, id);
  const answer = await a.must(
    'POST',
    'sys/replication/dr/secondary/update-primary',
    { dr_operation_token: await operationToken(a), token, ca_file: b.node.tls.caFile },
    { token: '' },
  );
  a.rootToken = b.rootToken;
  await settled(b, a);
  return answer;
}

/** Demotes `primary`. Throws unless `standby` then has every write, and knows it. */
export async function demoteDrained(primary: Site, standby: Site): Promise<void> {
  await primary.must('POST', 'sys/replication/dr/primary/demote', {});
  assert.equal((await standby.drStatus()).primary_sealed, true, 'the demotion has not reached the secondary');
}

/** Writes secret/<path> on `site`. */
export async function put(site: Site, path: string, value: unknown): Promise<Answer> {
  return site.call('POST', `secret/data/${path}`, { data: { value } });
}

/** Value of secret/<path>, undefined when it is not there. */
export async function get(site: Site, path: string, token?: string): Promise<unknown> {
  const answer = await site.call(
    'GET',
    `secret/data/${path}`,
    undefined,
    token === undefined ? {} : { token },
  );
  if (answer.status === 404) return undefined;
  assert.equal(answer.status, 200, answer.text);
  return answer.json.data.data.value;
}

/** Makes `secondary` a performance secondary of `primary`, and waits until it follows. Its root token ends with that. */
export async function joinPerformanceSet(primary: Site, secondary: Site, filter?: object): Promise<void> {
  const set = 'sys/replication/performance';
  await primary.must('POST', `${set}/primary/enable`, {});
  if (filter !== undefined) await primary.must('POST', `${set}/primary/paths-filter/us`, filter);
  const { token } = (await primary.must('POST', `${set}/primary/secondary-token`, { id: 'us' })).wrap_info;
  await secondary.must('POST', `${set}/secondary/enable`, { token, ca_file: primary.node.tls.caFile });
  await settled(primary, secondary);
}

/** Cancels the generation of an operation token, if one is in progress, as a caller without a token can. */
export async function cancelOperationToken(site: Pick<Site, 'call'>): Promise<void> {
  await site.call('DELETE', `${OPERATION}/attempt`, undefined, { token: '' });
}
