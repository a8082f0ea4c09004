import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseUnreachable } from '@holdfast/core/model/ha/state';
import { type Site, Sites } from '@holdfast/core/testing/sites';
import { systemEnv } from '../testing/system-env.ts';
import { exchange, openEdge } from './testing/edge.ts';
import { clusterMaterial, openPair } from './testing/nodes.ts';

test("a cluster that does not serve ends the client's connection, and keeps those between its nodes", async () => {
  const env = systemEnv();
  const writeLease = { secondaries: 1, ttlMs: 60_000, stopsReads: true };
  const { sites, a, b } = await Sites.pair({ writeLease }, new Sites(env));
  let asked = a;
  await using pair = await openPair(await clusterMaterial(), {
    active: { handle: (request) => asked.vault.handle(request) },
  });
  const { active, standby } = pair;
  const check = async (site: Site, expected: RegExp) => {
    asked = site;
    for (const { edge } of [active, standby]) {
      const answer = await exchange(edge.port, 'GET', '/v1/kv/data/x');
      assert.match(`${answer?.status} ${answer?.headers['connection']} ${answer?.body}`, expected);
      assert.equal(answer?.headers['x-holdfast-close'], undefined);
    }
  };
  await check(a, /^403 keep-alive/);
  await check(b, /^400 close .*DR secondary/);
  await sites.part(a, b);
  env.clock.skip(writeLease.ttlMs + 1000);
  await check(a, /^503 close .*has lapsed/);
  await sites.settle(a.write('sys/seal'));
  await check(a, /^503 close .*is sealed/);
  assert.equal(active.accepted(), 1);
});

test("a node without its storage ends the client's connection", async () => {
  await using edge = await openEdge({
    node: { elsewhere: () => Promise.reject(new DatabaseUnreachable('no quorum')) },
  });
  assert.equal((await exchange(edge.port, 'GET', '/v1/kv/a'))?.headers['connection'], 'close');
});
