/** What can happen to a pair with automatic failover, and the right outcome. A is the primary, and B its DR secondary. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Workflow } from '@holdfast/api/failover';
import { DR } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { unseal } from '../../acceptance/nodes/handover.ts';
import { CLIENTS } from '../inside.ts';
import type { Episode, Script } from './episode.ts';
import type { Settings } from './pair.ts';
import type { RaftSite } from './raft-site.ts';

export type Case = Script & { readonly settings?: Partial<Settings> };

/** Short, yet a server may be starved for 3 s without losing its lease. `max_loss` stops A before its lease does. */
export const SETTINGS: Settings = { ttl: 8, delay: 9, max_loss: 4 };
/** A slow machine needs this long to restart a site. */
const RESTART = { delay: 25 };
const NO_LOSS = { max_loss: 0 };
/** Two of them make A disarm with `NO_LOSS`. Beyond 1 s a Raft cluster may not commit at all (docs/high-availability.md). */
const SLOW_SYNC_MS = 700;
/** After such a lapse, A renews at the witness for `ttl` before it serves. */
const LONG_LAPSE_MS = 3500;

export const CASES: readonly Case[] = [
  { name: 'a-killed', ending: 'failover', play: killA },
  { name: 'a-isolated', ending: 'failover', strands: true, play: isolateA },
  { name: 'a-isolated-no-loss', ending: 'failover', settings: NO_LOSS, play: isolateA },
  { name: 'a-paused', ending: 'failover', play: pauseA },
  { name: 'a-and-witness-down', ending: 'failover', play: killAAndWitness },
  { name: 'both-restart', ending: 'failover', play: restartBoth },
  { name: 'manual-failover', ending: 'manual failover', play: failOverByCommand },
  { name: 'claim-races-renewal', ending: 'either', play: race },
  { name: 'b-claims-and-dies', ending: 'no failover', play: killClaimant },
  { name: 'claim-overridden', ending: 'no failover', play: overrideClaim },
  { name: 'switchover', ending: 'switchover', play: switchOver },
  { name: 'witness-down', ending: 'no failover', play: killWitness },
  { name: 'b-killed', ending: 'no failover', play: killB },
  { name: 'link-cut', ending: 'no failover', play: cutLink },
  { name: 'link-cut-no-loss', ending: 'no failover', settings: NO_LOSS, play: cutLink },
  { name: 'witness-down-b-slow', ending: 'no failover', settings: NO_LOSS, play: slowBWithoutWitness },
  { name: 'witness-returns-first', ending: 'no failover', play: (run) => leaveAAlone(run, 'witness') },
  { name: 'b-returns-first', ending: 'no failover', play: (run) => leaveAAlone(run, 'b') },
  { name: 'a-disarms-and-dies', ending: 'no failover', play: killDisarmedA },
  { name: 'b-old-disk', ending: 'no failover', play: rollBackB },
  { name: 'election', ending: 'no failover', settings: RESTART, play: killActiveNode },
  { name: 'a-restarts', ending: 'no failover', settings: RESTART, play: restartA },
  { name: 'rolling-restart', ending: 'no failover', settings: RESTART, play: restartEachNode },
  { name: 'a-sealed', ending: 'no failover', play: sealA },
  { name: 'a-sealed-witness-down', ending: 'no failover', play: sealAWithoutWitness },
  { name: 'clients-cut', ending: 'no failover', play: cutClients },
  { name: 'observe', ending: 'no failover', play: killObservedA },
  { name: 'pause', ending: 'no failover', play: killAInPause },
];

async function killA(run: Episode): Promise<void> {
  await run.a.kill();
  await run.takeover();
  await run.expect([run.b], 'all', () => run.a.start().then(() => run.pair.armed()));
}

function isolateA(run: Episode): Promise<void> {
  run.pair.isolatePrimary();
  return replaceA(run, () => run.pair.heal());
}

/** Pauses A. Requests wait in its sockets, and it resumes while cut off, so that it cannot learn of the failover. */
function pauseA(run: Episode): Promise<void> {
  run.a.signal('SIGSTOP');
  run.pair.isolatePrimary();
  return run.expect([run.a], 'none', () =>
    replaceA(run, async () => {
      run.a.signal('SIGCONT');
      await run.traffic.refusedBy(run.a.name);
      run.pair.heal();
    }),
  );
}

async function replaceA(run: Episode, repair: () => Promise<void> | void): Promise<void> {
  await run.outlastLease();
  await run.expect([run.a], 'none', async () => {
    await run.takeover();
    await repair();
    await run.pair.armed();
  });
}

async function killAAndWitness(run: Episode): Promise<void> {
  await Promise.all([run.a.kill(), run.pair.witness.kill()]);
  await run.expect([run.b], 'none', () => run.outlastDelay());
  await run.pair.witness.start();
  await run.takeover();
  await run.a.start();
}

/** Fails over by command. A still serves on renewals, and only the witness can stop it. */
async function failOverByCommand(run: Episode): Promise<void> {
  run.pair.cut(run.b, run.a);
  await disarmed(run);
  await command(run, run.b, 'failover');
  await run.takeover();
  run.pair.heal();
  await until(
    () => 'A is fenced',
    async () => Boolean((await run.a.status())?.fenced),
  );
  const { rootToken, node } = await run.b.active();
  await command(run, run.a, 'follow', { primary_token: rootToken, ca_file: node.tls.caFile });
}

/** The calls of both sites wait in the sockets of the paused witness. */
async function race(run: Episode): Promise<void> {
  run.pair.witness.signal('SIGSTOP');
  run.pair.cut(run.b, run.a);
  await sleep(run.settings.delay * 1000);
  run.pair.witness.signal('SIGCONT');
  await run.traffic.servedBy(run.a.name, run.b.name);
  await run.outlastLease();
  run.pair.heal();
}

/** Kills B between its claim and its promotion, where a slow disk holds it. When it returns, it withdraws the claim. */
async function killClaimant(run: Episode, whileDown?: () => Promise<void>): Promise<void> {
  run.pair.isolatePrimary();
  const [repair] = await Promise.all([run.b.slowDisks(SLOW_SYNC_MS), run.pair.witness.nextClaim()]);
  await run.b.kill();
  await repair();
  run.pair.heal();
  await run.expect([run.a], 'none', () => run.outlastLease());
  await whileDown?.();
  await run.b.start();
}

function overrideClaim(run: Episode): Promise<void> {
  return killClaimant(run, async () => {
    await run.pair.ask('POST', `${DR}/safety/suspend`, {});
    await run.traffic.servedBy(run.a.name);
  });
}

async function switchOver(run: Episode): Promise<void> {
  await run.expect([run.a], 'all', () => command(run, run.b, 'switchover'));
  await run.expect([run.b], 'all', () =>
    Promise.all([run.outlastDelay(), run.traffic.refusedBy(run.a.name)]),
  );
}

function killWitness(run: Episode): Promise<void> {
  return run.undisturbed(async () => {
    await run.pair.witness.kill();
    await run.outlastDelay();
    await run.a.reports('the outage', ({ witness }) => witness.state === 'unreachable');
    const { checks } = (await run.pair.ask('GET', `${DR}/verdict`)).data;
    const warnings = checks.filter(({ state }: { readonly state: string }) => state === 'warn');
    assert.match(JSON.stringify(warnings), /witness/);
    await run.pair.witness.start();
  });
}

function killB(run: Episode): Promise<void> {
  return run.undisturbed(async () => {
    await run.b.kill();
    await run.outlastDelay();
    await run.b.start();
  });
}

function cutLink(run: Episode): Promise<void> {
  return run.undisturbed(async () => {
    run.pair.cut(run.b, run.a);
    await run.outlastDelay();
    run.pair.heal();
  });
}

function slowBWithoutWitness(run: Episode): Promise<void> {
  return run.undisturbed(async () => {
    await run.pair.witness.kill();
    const repair = await run.b.slowDisks(SLOW_SYNC_MS);
    await run.a.reports('that it has disarmed', ({ armed }) => !armed);
    await run.outlastDelay();
    await run.outlastLease();
    await repair();
    await run.pair.witness.start();
  });
}

async function leaveAAlone(run: Episode, returning: 'witness' | 'b'): Promise<void> {
  const [first, second] = returning === 'b' ? [run.b, run.pair.witness] : [run.pair.witness, run.b];
  await Promise.all([first.kill(), second.kill()]);
  await run.outlastLease();
  await run.expect([run.a], 'none', () =>
    Promise.all([run.traffic.refusedBy(run.a.name), sleep(LONG_LAPSE_MS)]),
  );
  await Promise.all([
    first.start(),
    returning === 'witness' && run.expect([run.a], 'none', () => run.outlastLease()),
  ]);
  await run.traffic.servedBy(run.a.name);
  await second.start();
}

/** While B is out of reach, A acknowledges a new key only after it has disarmed. */
function disarmed(run: Episode): Promise<void> {
  return run.traffic.keyCreatedBy(run.a.name);
}

async function killDisarmedA(run: Episode): Promise<void> {
  run.pair.cut(run.b, run.a);
  await disarmed(run);
  await run.a.kill();
  run.pair.heal();
  await leaveBAlone(run);
}

async function restartBoth(run: Episode): Promise<void> {
  await Promise.all([run.a.kill(), run.b.kill()]);
  await run.b.start();
  await run.takeover();
  await run.a.start();
}

/** Rolls B back to a copy of an armed secondary, after the pair has armed again at a position that the copy lacks. */
async function rollBackB(run: Episode): Promise<void> {
  await run.b.kill();
  const rollBack = run.b.copyDisks();
  await disarmed(run);
  await run.b.start();
  await run.pair.armed();
  await Promise.all([run.a.kill(), run.b.kill()]);
  rollBack();
  await run.b.start();
  await leaveBAlone(run);
}

/** A is down. B must say why it does not take over, and name the command that would. */
async function leaveBAlone(run: Episode): Promise<void> {
  await run.outlastDelay();
  await run.b.reports(
    'why it is not armed',
    ({ armed, reason }) => !armed && /.+\. .*operator dr failover/.test(reason),
  );
  await run.a.start();
  await run.traffic.servedBy(run.a.name);
}

/** A single node elects itself after its restart. */
async function killActiveNode(run: Episode): Promise<void> {
  await run.a.kill([await run.a.active()]);
  if (run.a.nodes.length > 1) await run.outlastDelay().then(() => run.a.start());
  else await Promise.all([run.outlastDelay(), run.a.start()]);
}

async function restartA(run: Episode): Promise<void> {
  await run.a.stop();
  await Promise.all([run.outlastDelay(), run.a.start()]);
}

/** Restarts the nodes in the order of an upgrade: the secondary first, and on each site the active node last. */
async function restartEachNode(run: Episode): Promise<void> {
  for (const site of [run.b, run.a]) {
    const active = await site.active();
    for (const node of [...site.nodes.filter((other) => other !== active), active]) {
      await site.stop([node]);
      await site.start();
      await run.pair.armed();
    }
  }
}

/** Seals A's nodes one by one, each as it takes over. */
async function sealA(run: Episode): Promise<void> {
  await until('every node is sealed', async () => {
    for (const node of run.a.nodes) await node.call('PUT', 'sys/seal');
    const states = await Promise.all(run.a.nodes.map((node) => node.sealStatus()));
    return states.every(({ sealed }) => sealed);
  });
  await run.expect([run.a, run.b], 'none', () => run.outlastDelay());
  await Promise.all(run.a.nodes.map(unseal));
}

/** Where A has standby nodes, only these are sealed before it dies. */
async function sealAWithoutWitness(run: Episode): Promise<void> {
  const active = await run.a.active();
  const standbys = run.a.nodes.filter((node) => node !== active);
  await run.pair.witness.kill();
  const sealed = standbys.length > 0 ? standbys : [active];
  await Promise.all(sealed.map((node) => node.must('PUT', 'sys/seal')));
  await run.a.kill();
  await run.pair.witness.start();
  await run.expect([run.a, run.b], 'none', () => run.outlastDelay());
  await run.a.start();
}

async function cutClients(run: Episode): Promise<void> {
  run.pair.cut({ hosts: [CLIENTS] }, run.a);
  await run.expect([run.a, run.b], 'none', () => run.outlastDelay());
  run.pair.heal();
}

async function killObservedA(run: Episode): Promise<void> {
  await run.pair.ask('POST', `${DR}/auto-failover`, { mode: 'observe' });
  const [before] = (await run.b.reports('the new mode', ({ mode }) => mode === 'observe')).observations;
  const observing = () =>
    run.a.reports('that it would be armed', ({ reason }) => reason.includes('would only be recorded'));
  await observing();
  await run.a.kill();
  await run.outlastDelay();
  await run.b.reports(
    'that it would have failed over',
    ({ observations: [last] }) => last?.would_fail_over && last.time !== before?.time,
  );
  await run.a.start();
  await observing();
  await run.pair.arm(run.settings);
}

async function killAInPause(run: Episode): Promise<void> {
  await run.pair.ask('POST', `${DR}/auto-failover/pause`, {});
  await run.a.kill();
  await leaveBAlone(run);
  await run.pair.ask('POST', `${DR}/auto-failover/resume`, {});
}

async function command({ pair }: Episode, site: RaftSite, name: Workflow, body = {}): Promise<void> {
  const { data } = await (await site.active()).must('POST', `${DR}/${name}`, body, {
    token: pair.operatorToken,
  });
  assert.equal(data.state, 'done');
}
