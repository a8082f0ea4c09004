/** C14: three operators who change roles concurrently, without coordination (R7, R9, R14). */

import type { Answer, AnyJson } from '../../../tools/cluster/api.ts';
import { follow } from '../../../tools/cluster/builder.ts';
import { assertNoComplaints, checkEqual, holdingsOf, strandedPaths, strandedSetsOf } from '../check.ts';
import { Random } from '../random.ts';
import type { Scenario } from '../scenario.ts';
import type { RelayedSite, World } from '../world.ts';

const OPERATORS = 3;
const COMMANDS = 25;

type OperatorCommand = {
  readonly name: string;
  readonly give: (here: RelayedSite, there: RelayedSite) => Promise<Answer>;
};

const NOBODY = { token: '' };

async function activation(there: RelayedSite, id: string): Promise<string> {
  const answer = await there.site.call('POST', 'sys/replication/dr/primary/secondary-token', { id });
  return answer.json.wrap_info?.token ?? 'none';
}

const operation = (here: RelayedSite): Promise<string> => here.site.operationToken().catch(() => 'none');

const KNOWN_COMMANDS: readonly OperatorCommand[] = [
  {
    name: 'enable primary',
    give: (here) => here.site.call('POST', 'sys/replication/dr/primary/enable', {}),
  },
  { name: 'demote', give: (here) => here.site.call('POST', 'sys/replication/dr/primary/demote', {}) },
  {
    name: 'promote',
    async give(here) {
      const dr_operation_token = await operation(here);
      return here.site.call('POST', 'sys/replication/dr/secondary/promote', { dr_operation_token }, NOBODY);
    },
  },
  {
    name: 'update primary',
    async give(here, there) {
      const body = {
        dr_operation_token: await operation(here),
        token: await activation(there, `storm-${here.name}-${performance.now()}`),
        ca_file: there.site.node.tls.caFile,
      };
      return here.site.call('POST', 'sys/replication/dr/secondary/update-primary', body, NOBODY);
    },
  },
  {
    name: 'revoke secondary',
    async give(here) {
      const known: readonly string[] = (await here.site.drStatus()).known_secondaries ?? ['nobody'];
      return here.site.call('POST', 'sys/replication/dr/primary/revoke-secondary', {
        id: known[0] ?? 'nobody',
      });
    },
  },
  {
    name: 'merkle check',
    give: (here) => here.site.call('POST', 'sys/replication/merkle-check', {}),
  },
];

/** Tracks which cluster wrote in which epoch. Two writers in one epoch violate R7. */
class Epochs {
  readonly #writers = new Map<string, string>();
  readonly complaints: string[] = [];

  note(place: RelayedSite, status: AnyJson): void {
    if (status.mode !== 'primary' || status.fenced !== null || status.epoch === null) return;
    const before = this.#writers.get(status.epoch.id) ?? place.name;
    this.#writers.set(status.epoch.id, before);
    if (before !== place.name) {
      this.complaints.push(`epoch ${status.epoch.counter} had two writers: ${before} and ${place.name}`);
    }
  }

  get count(): number {
    return this.#writers.size;
  }
}

/**
 * Makes `first` the primary, and joins all others to it. One of them may know a newer epoch and fence it; that one then becomes
 * the primary instead. Returns the final primary.
 */
async function gather(
  world: World,
  places: readonly RelayedSite[],
  first: RelayedSite,
): Promise<RelayedSite> {
  let primary = first;
  for (let successions = 0; ; successions += 1) {
    const newer = await join(world, places, primary);
    if (newer === undefined) return primary;
    assertNoComplaints(successions < places.length ? [] : ['the clusters fence each other without end']);
    primary = newer;
  }
}

/** Joins all clusters to `primary`. Returns the cluster that fenced it, or undefined if all follow it. */
async function join(
  world: World,
  places: readonly RelayedSite[],
  primary: RelayedSite,
): Promise<RelayedSite | undefined> {
  await demoteIfPrimary(primary, (status) => status.fenced !== null);
  const { mode, role } = await primary.site.drStatus();
  if (mode === 'secondary') {
    // Force where it knows of a successor: the operators have agreed on this one.
    const extra = { force: role === 'replaced' };
    const problem = await primary.site.promote(undefined, extra).then(
      () => undefined,
      (error: unknown) => String(error),
    );
    if (problem !== undefined) {
      let reigning = await firstOf(places, (status) => status.role === 'primary');
      // Its primary was demoted in the middle of a Merkle sync, so the operators choose a cluster with complete data.
      if (problem.includes('still catching up'))
        reigning ??= await firstOf(places, (status) =>
          ['idle', 'secondary', 'replaced', 'fenced'].includes(status.role),
        );
      assertNoComplaints(reigning === undefined ? [`${primary.name} is not promoted: ${problem}`] : []);
      return reigning;
    }
  }
  for (const other of places.filter((place) => place !== primary)) {
    await demoteIfPrimary(other, () => true);
    const body = {
      dr_operation_token: await other.site.operationToken(),
      token: await primary.site.activationToken(`end-${other.name}-${performance.now()}`),
      ca_file: primary.site.node.tls.caFile,
    };
    const answer = await other.site.call('POST', 'sys/replication/dr/secondary/update-primary', body, NOBODY);
    if (answer.status !== 200) {
      const { fenced } = await primary.site.drStatus();
      assertNoComplaints(
        fenced ? [] : [`${other.name} does not join ${primary.name}: ${answer.text.slice(0, 200)}`],
      );
      return other;
    }
    await checkEqual(world, primary.site, other.site);
  }
  return undefined;
}

async function firstOf(
  places: readonly RelayedSite[],
  is: (status: AnyJson) => boolean,
): Promise<RelayedSite | undefined> {
  for (const place of places) if (is(await place.site.drStatus())) return place;
  return undefined;
}

async function demoteIfPrimary(place: RelayedSite, when: (status: AnyJson) => boolean): Promise<void> {
  const status = await place.site.drStatus();
  if (status.mode === 'primary' && when(status))
    await place.site.must('POST', 'sys/replication/dr/primary/demote', {});
}

export const stormScenario: Scenario = {
  name: 'role-storm',
  covers: 'C14 R7 R9 R14',
  about: `${OPERATORS} operators give ${COMMANDS} random orders each to three clusters at once`,
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const c = await world.addSite('c');
    await follow(a.site, c.site, 'third');
    const places = [a, b, c];
    const history = world.history();
    const epochs = new Epochs();
    const complaints: string[] = [];
    const done = new Map<string, number>();
    const writers = places.map((place) => {
      let i = 0;
      return world.inBackground(async () => {
        const path = `storm-${world.seed}/${place.name}/${i++}`;
        const answer = await place.site.put(path, path).catch(() => undefined);
        const outcome =
          answer?.status === 200 ? 'acknowledged' : answer === undefined ? 'unknown' : 'refused';
        if (outcome !== 'refused') {
          history.add({ kind: 'put', subject: path, value: path, place: place.name, outcome });
        }
        epochs.note(place, await place.site.drStatus());
        await new Promise((resolve) => setTimeout(resolve, 20));
      });
    });
    const operators = Array.from({ length: OPERATORS }, async (_, number) => {
      const random = new Random(world.seed * 31 + number);
      for (let i = 0; i < COMMANDS; i++) {
        const here = random.pick(places);
        const there = random.pick(places.filter((place) => place !== here));
        const order = random.pick(KNOWN_COMMANDS);
        const answer = await order.give(here, there);
        world.tally.cycles += 1;
        if (answer.status < 300) done.set(order.name, (done.get(order.name) ?? 0) + 1);
        if (answer.status >= 500 && answer.status !== 503) {
          complaints.push(`${order.name} on ${here.name}: ${answer.status} ${answer.text.slice(0, 200)}`);
        }
      }
    });
    await Promise.all(operators);
    await Promise.all(writers.map((stop) => stop()));
    assertNoComplaints([...complaints, ...epochs.complaints]);

    // One of them is made the primary, the others join it; whatever they wrote alone is kept.
    const counters = await Promise.all(
      places.map(async (place) => (await place.site.drStatus()).epoch?.counter ?? 0),
    );
    const highest = Math.max(...counters);
    let primary = places[counters.indexOf(highest)] ?? a;
    for (const place of places) {
      // An attempt that an operator abandoned must not block the next one.
      await place.site.cancelOperationToken();
    }
    primary = await gather(world, places, primary);
    // A cluster may have rejoined more than once: what it wrote alone is in a set of its own, wherever it is by now.
    const sets = (await Promise.all(places.map(({ site }) => strandedSetsOf(site)))).flat();
    const listed = new Set(sets.flatMap((set) => strandedPaths(set, `storm-${world.seed}`)));
    const held = await holdingsOf(primary.site, history.events);
    assertNoComplaints(
      held.missing
        .filter((path) => !listed.has(path))
        .map((path) => `neither on the primary nor in a stranded set: ${path}`),
    );
    world.tally.looked(history, history.events.length);
    world.tally.lost += held.missing.length;
    world.tally.stranded += sets.reduce((sum, set) => sum + set.changes.length, 0);
    const orders = [...done].map(([name, count]) => `${name} ${count}`).join(', ');
    return `obeyed: ${orders}; ${epochs.count} epochs, one writer each; ${sets.length} stranded sets`;
  },
};
