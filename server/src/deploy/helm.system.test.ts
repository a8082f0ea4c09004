import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { Draft } from './draft.ts';
import { draftHelmFiles } from './helm.ts';
import { readDescription } from './read-description.ts';
import { describe, ON_KUBERNETES, workspace } from './testing/example.ts';

const SITE = { second: ON_KUBERNETES };
const VALUES = 'helm/b.yaml';
const SERVICE = 'helm/services/b.yaml';
const LOCK = 'deployment.lock.json';
const INTERNAL = 'service.beta.kubernetes.io/aws-load-balancer-internal';

test('a pod has the production size of the manual', async (t) => {
  const { generate, read } = workspace(t);
  await generate(SITE);
  const page = readFileSync(new URL('../../../docs/performance.md', import.meta.url), 'utf8');
  const [, cores, memory, disk] = /^\| Production.*?\| (\d+) \| (\d+) GiB \| (\d+) GB/m.exec(page) ?? [];
  const { resources, dataStorage } = parse(read(VALUES)).server;
  assert.deepEqual(resources.requests, { cpu: Number(cores), memory: `${memory}Gi` });
  assert.equal(dataStorage.size, `${disk}Gi`);
});

test('a new site has one load balancer, which is internal and selects the active pod', async (t) => {
  const { generate, read, remove } = workspace(t);
  assert.match(String((await generate(SITE)).notes), /load balancer from helm\/services\/b\.yaml/);
  const { service } = parse(read(VALUES)).server;
  assert.deepEqual([service.type, service.active.enabled], [undefined, false]);
  const { metadata, spec } = parse(read(SERVICE));
  assert.deepEqual(
    [metadata.name, metadata.annotations[INTERNAL], spec.type, spec.selector['vault-active']],
    ['vault-active', 'true', 'LoadBalancer', 'true'],
  );
  remove(SERVICE);
  assert.deepEqual(
    (await generate(SITE)).changes.map(({ path }) => path),
    [SERVICE],
  );
});

test('a site from an earlier version keeps its claim templates and its load balancer', async (t) => {
  const { generate, read, write, remove, path } = workspace(t);
  await generate(SITE);
  const lock = JSON.parse(read(LOCK));
  delete lock.files[SERVICE];
  write(LOCK, JSON.stringify(lock));
  remove('helm');
  assert.match(String((await generate(SITE)).notes), /keeps its volume sizes and load balancers/);
  const { dataStorage, auditStorage, service } = parse(read(VALUES)).server;
  assert.deepEqual([dataStorage, auditStorage.size, service.active], [undefined, undefined, undefined]);
  assert.deepEqual(
    [service.type, service.externalTrafficPolicy, service.annotations[INTERNAL]],
    ['LoadBalancer', 'Local', 'true'],
  );
  assert.ok(!existsSync(path(SERVICE)));
  assert.deepEqual((await generate(SITE)).changes, []);
});

test("a pod's audit log is bounded by its volume, unless the description has a bound", (t) => {
  const { folder, path, write } = workspace(t);
  const boundWith = (more: string) => {
    write('deployment.hcl', describe({ ...SITE, more }));
    const description = readDescription(path('deployment.hcl'));
    const [site, draft] = [description.sites[1], new Draft(folder)];
    assert.ok(site.kubernetes);
    draftHelmFiles(description, site, site.kubernetes, 'b.test', '', draft);
    return parse(String(draft.files.get(VALUES)?.content)).server.extraEnvironmentVars
      .VAULT_AUDIT_LOG_MAX_SIZE;
  };
  assert.equal(boundWith(''), '80%');
  assert.equal(boundWith('config { audit_log_max_size = "1GiB" }'), undefined);
});
