/** HashiCorp's `vault` command forms, inspects and changes a real Raft cluster, and ours prints the same. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { follow, initialize, type Site, startRaftNodes, startSite } from '../../../tools/cluster/builder.ts';
import { type CliResult, runCli } from '../../../tools/cluster/cli.ts';
import { until, untilNone } from '../../../tools/cluster/node.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needVault } from '../../../tools/need.ts';
import { assertIntact, hasVoters, restartAll, unseal } from '../../acceptance/nodes/handover.ts';

const run = promisify(execFile);

test('the vault command operates a Raft cluster', async (t) => {
  const program = needVault();
  const raft = await startRaftNodes(t, 'r', 3, { retryJoin: false });
  const [first, second, third] = raft.servers;
  assert.ok(first && second && third);
  const vault = async ({ node, rootToken }: Site, ...args: readonly string[]): Promise<string> =>
    (await run(program, args, { env: { HOME: node.folder, ...node.clientEnv(rootToken) } })).stdout;
  const state = async (site: Site, ...flags: readonly string[]): Promise<AnyJson> =>
    JSON.parse(await vault(site, 'operator', 'raft', 'autopilot', 'state', '-format=json', ...flags));
  const reaches = (what: string, condition: (state: AnyJson) => boolean) =>
    until(what, async () => {
      const { json } = await first.call('GET', 'sys/storage/raft/autopilot/state');
      return json.data !== undefined && condition(json.data);
    });
  await initialize([first]);
  await raft.serving();

  await t.test('join adds a voter, and a non-voter that promote gives a vote', async () => {
    const leader = [`-leader-ca-cert=@${first.node.clientEnv()['VAULT_CACERT']}`, first.node.address];
    assert.match(await vault(second, 'operator', 'raft', 'join', ...leader), /^Joined +true$/m);
    assert.match(
      (await third.cli(['operator', 'raft', 'join', '-non-voter', ...leader])).stdout,
      /^Joined +true$/m,
    );
    for (const site of [second, third]) {
      site.useKeysOf(first);
      await unseal(site);
      await site.becomesUnsealed();
    }
    await hasVoters(raft, 2);
    assert.deepEqual((await state(second)).NonVoters, ['r-2']);
    await first.command('operator', 'raft', 'promote', 'r-2');
    await reaches('one voter can fail', (now) => now.healthy && now.failure_tolerance === 1);
  });

  await t.test(
    'diagnose fails while a restart would cost the quorum, and for another node_id or no etcd',
    async () => {
      const diagnose = (env = {}) =>
        runCli(['operator', 'diagnose', `-config=${second.node.configFile}`], {
          env: { ...second.node.launch.env, ...env },
        });
      await until('the node knows of three voters', async () =>
        /2 of 2 other voters respond/.test((await diagnose()).stdout),
      );
      await third.node.stop('SIGTERM');
      const { status, stdout } = await diagnose({
        VAULT_RAFT_NODE_ID: 'other',
        HOLDFAST_ETCD: second.node.configFile,
      });
      assert.match(
        stdout,
        /failure \] Check etcd.*belongs to node "r-1".*would cost the cluster its quorum/s,
      );
      assert.equal(status, 1);
      await third.node.start();
      await until('diagnose sees the sealed node', async () =>
        /node "r-2": it is sealed/.test((await diagnose()).stdout),
      );
      await unseal(third);
      await reaches('one voter can fail', (now) => now.healthy && now.failure_tolerance === 1);
    },
  );

  await t.test('both commands print the same peers, state and settings', async () => {
    const steady = (text: string) => text.replace(/(Last (Contact|Index|Term): +)\S+/g, '$1');
    for (const command of ['list-peers', 'autopilot state', 'autopilot get-config']) {
      const args = ['operator', 'raft', ...command.split(' ')];
      const [theirs, ours]: [string, CliResult] = await Promise.all([
        vault(second, ...args),
        second.cli(args),
      ]);
      assert.equal(steady(ours.stdout), steady(theirs));
    }
    assert.equal(JSON.parse(await vault(first, 'operator', 'members', '-format=json')).Nodes.length, 3);
    assert.match(await vault(second, 'status'), /^HA Mode +standby$/m);
  });

  await t.test('the active node has the documented metrics', async () => {
    const read = (name: string) => readFileSync(join(ROOT, 'docs', name), 'utf8');
    const documented = /^## Autopilot metrics$(.*?)^#/ms.exec(read('metrics-reference.md'))?.[1];
    const names = `${documented}${read('alerts.yml')}`.match(/\bvault_(?:autopilot|raft|etcd)_\w+/g) ?? [];
    assert.ok(names.length >= 9);
    await untilNone('the active node lacks metrics', async () => {
      const { text } = await (await raft.serving()).call('GET', 'sys/metrics?format=prometheus');
      return names.filter((name) => !text.includes(name));
    });
  });

  await t.test('demote takes a vote, and promote returns it', async () => {
    await first.must('POST', 'sys/storage/raft/demote', { server_id: 'r-2' });
    await hasVoters(raft, 2);
    await first.must('POST', 'sys/storage/raft/promote', { server_id: 'r-2' });
    await reaches('one voter can fail', (now) => now.healthy && now.failure_tolerance === 1);
  });

  await t.test(
    'a DR secondary keeps its settings, and removes a dead peer for a DR operation token',
    async () => {
      await vault(first, 'operator', 'raft', 'autopilot', 'set-config', '-last-contact-threshold=3s');
      const primary = await startSite(t, 'primary');
      await follow(primary, first);
      const secret = await first.operationToken();
      const token = `-dr-token=${secret}`;
      assert.match(
        await vault(first, 'operator', 'raft', 'autopilot', 'get-config', token),
        /^Last Contact Threshold +3s$/m,
      );
      await third.node.stop('SIGKILL');
      await until('the dead node has no contact', async () => {
        const body = { dr_operation_token: secret };
        const { json } = await first.call('POST', 'sys/storage/raft/autopilot/state', body);
        return json.data?.servers['r-2'].problem === 'no-contact';
      });
      assert.equal((await state(first, token)).FailureTolerance, 0);
      await assert.rejects(vault(first, 'operator', 'raft', 'remove-peer', 'r-2'), /Code: 40[03]/);
      await assert.rejects(vault(first, 'operator', 'raft', 'remove-peer', token, 'r-1'), /quorum/);
      assert.match(
        await vault(first, 'operator', 'raft', 'remove-peer', token, 'r-2'),
        /removed successfully/,
      );
      assert.doesNotMatch(await vault(first, 'operator', 'raft', 'list-peers', token), /r-2/);
    },
  );

  await t.test('the remaining nodes restart with intact data', async () => {
    const remaining = { servers: [first, second] };
    second.keys = first.keys;
    await assertIntact(remaining, await (await restartAll(remaining)).operationToken());
  });
});
