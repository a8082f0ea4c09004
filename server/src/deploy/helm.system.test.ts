import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { sysHealth } from '@holdfast/api/endpoints/sys-status';
import { parse, parseAllDocuments } from 'yaml';
import { Draft } from './draft.ts';
import { draftHelmFiles } from './helm.ts';
import { readDescription } from './read-description.ts';
import { describe, ON_KUBERNETES, workspace } from './testing/example.ts';

const SITE = { second: ON_KUBERNETES };
const VALUES = 'helm/b.yaml';
const SERVICE = 'helm/services/b.yaml';
const INTERNAL = 'service.beta.kubernetes.io/aws-load-balancer-internal';

const objectsIn = (text: string) => parseAllDocuments(text).map((document) => document.toJS());

test('a pod has the production size of the manual', async (t) => {
  const { generate, read } = workspace(t);
  await generate(SITE);
  const page = readFileSync(new URL('../../../docs/performance.md', import.meta.url), 'utf8');
  const [, cores, memory, disk] = /^\| Production.*?\| (\d+) \| (\d+) GiB \| (\d+) GB/m.exec(page) ?? [];
  const { resources, dataStorage } = parse(read(VALUES)).server;
  assert.deepEqual(resources.requests, { cpu: Number(cores), memory: `${memory}Gi` });
  assert.equal(dataStorage.size, `${disk}Gi`);
});

test('a site has one load balancer, which is internal and selects the active pod while that is ready', async (t) => {
  const { generate, read } = workspace(t);
  await generate(SITE);
  const { service } = parse(read(VALUES)).server;
  assert.deepEqual(
    [service.type, service.active.enabled, service.publishNotReadyAddresses],
    [undefined, false, false],
  );
  const [{ metadata, spec }] = objectsIn(read(SERVICE));
  assert.deepEqual(
    [
      metadata.name,
      metadata.annotations[INTERNAL],
      spec.type,
      spec.selector['vault-active'],
      spec.publishNotReadyAddresses,
    ],
    ['vault-active', 'true', 'LoadBalancer', 'true', undefined],
  );
});

test('two sites in one Kubernetes cluster have a cluster role binding each', async (t) => {
  const { generate, read } = workspace(t);
  const first = 'site "a" { kubernetes { address = "a.test", image = "holdfast:1", namespace = "a" } }';
  await generate({ ...SITE, first });
  assert.equal(parse(read(VALUES)).server.authDelegator.enabled, false);
  const [a, b] = ['helm/services/a.yaml', SERVICE].map((path) => objectsIn(read(path))[1]);
  assert.notEqual(a.metadata.name, b.metadata.name);
  assert.deepEqual([a.subjects[0].namespace, b.subjects[0].namespace], ['a', 'vault']);
});

test('a pod has the address and the size of its site in variables, which the last release ignores', async (t) => {
  const { generate, read } = workspace(t);
  await generate(SITE);
  const { extraEnvironmentVars, ha } = parse(read(VALUES)).server;
  assert.partialDeepStrictEqual(extraEnvironmentVars, {
    HOLDFAST_SITE_ADDR: 'https://b.test:8201',
    HOLDFAST_K8S_REPLICAS: '3',
  });
  assert.doesNotMatch(ha.raft.config, /site_addr/);
  assert.equal(ha.raft.config.match(/tls_auto_reload += true/g).length, 2);
});

test('the liveness probe accepts every state that a server can report', async (t) => {
  const { generate, read } = workspace(t);
  await generate(SITE);
  const { searchParams } = new URL(parse(read(VALUES)).server.livenessProbe.path, 'https://pod');
  // These have 200 by default, or the code of a DR secondary.
  const implied = ['activecode', 'unfitcode', 'fencedcode'];
  for (const name of Object.keys(sysHealth.fields).filter(
    (one) => one.endsWith('code') && !implied.includes(one),
  ))
    assert.equal(searchParams.get(name), '200', name);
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
