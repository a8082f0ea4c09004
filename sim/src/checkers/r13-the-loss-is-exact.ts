import { type Bytes, text, toHex } from '@holdfast/core/base/bytes';
import type { StrandedSet } from '@holdfast/core/replication/skeleton/stranded/set';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { ownRecords } from './lost-records.ts';

/** A machine moved from one head to another whose history does not contain it. */
type Rewind = {
  readonly machine: Machine;
  readonly from: Head;
  readonly fork: number;
  readonly oldest: number;
};

const SECRET = /^shared\/logical\/[^/]+\/(v1|versions)\//;
/** Each value of a user or of a transit key's version is unique too, unless it is put back or kept. */
const USER_OR_KEY = /^shared\/(auth\/[^/]+\/user|logical\/[^/]+\/version)\//;
const POLICY = /^shared\/(core|logical\/[^/]+)\/policy\/acl\//;
/** The bytes of an envelope that are its nonce: see docs/formats/barrier-entry.md. */
const NONCE = [5, 17] as const;

/** The plaintext of each policy that was ever encrypted, by the nonce. */
type Policies = ReadonlyMap<string, Bytes>;

export const R13: Invariant = {
  id: 'R13',
  sentence: 'The loss of a failover is reported exactly: the WAL entries that only the old primary has.',
  watch: (world) => {
    let rewinds: Rewind[] = [];
    /** Each machine's last consistent head, and the oldest index in its WAL at that time. */
    const whole = new Map<string, { readonly head: Head; readonly oldest: number }>();
    const policies = new Map<string, Bytes>();
    return {
      sealed(_machine, _key, nonce, aad, plaintext) {
        if (Buffer.from(aad).includes('/policy/acl/')) policies.set(nonce, plaintext.slice());
      },
      committed({ disk, after, current }) {
        if (!current || after.repairing) return;
        const before = whole.get(disk.name);
        whole.set(disk.name, { head: after.head, oldest: after.oldest });
        if (before === undefined || before.head.hash === after.head.hash) return;
        const fact = world.history.records.get(before.head.hash);
        if (fact === undefined || world.history.holds(after.head, fact)) return;
        const fork = world.history.fork(before.head, after.head);
        world.note('checker', `${disk.name} gave up records ${fork + 1} to ${before.head.index}`);
        rewinds.push({ machine: world.machine(disk.name), from: before.head, fork, oldest: before.oldest });
      },
      switched(machine, _from, to) {
        const before = whole.get(machine.name);
        whole.set(machine.name, { head: to.head, oldest: to.oldest });
        const fact = before === undefined ? undefined : world.history.records.get(before.head.hash);
        if (before === undefined || fact === undefined || world.history.holds(to.head, fact)) return;
        const fork = world.history.fork(before.head, to.head);
        // All data was replaced, with the operator's consent. Without a common history, none of the old data is kept.
        if (fork > 0) rewinds.push({ machine, from: before.head, fork, oldest: before.oldest });
      },
      renewed(machine) {
        whole.delete(machine.name);
        rewinds = rewinds.filter((rewind) => rewind.machine !== machine);
      },
      acknowledged(command) {
        if (command.kind === 'promote') void checkPromotion(world, command.machine, command.before?.head);
      },
      async phaseEnded() {
        if (world.phase === 'safety') return;
        for (const rewind of rewinds) await checkSet(world, rewind, policies);
        await checkNoExtraSets(world, rewinds);
      },
    };
  },
};

async function checkSet(
  world: World,
  { machine, from, fork, oldest }: Rewind,
  policies: Policies,
): Promise<void> {
  const replication = machine.vault?.core.replication;
  if (replication === undefined || world.rolledBack.size > 0 || world.mixed()) return;
  const sets = await replication.strandedSets();
  const set = sets.find(
    ({ head, cause }) => head.hash === from.hash && cause !== 'performance' && cause !== 'damage',
  );
  const lost = `records ${fork + 1} to ${from.index}`;
  if (set === undefined) {
    // A set that holds nothing more is dropped by itself. Every value of a secret is unique, so no primary has a lost one.
    const ops = ownRecords(world, from, fork + 1).flatMap(({ record }) => record.ops);
    const last = new Map(ops.map(({ key, value }) => [key, value]));
    if ([...last].some(([key, value]) => SECRET.test(key) && value !== undefined))
      world.violate('R13', `${machine.name} gave up secrets in ${lost} and keeps no set of them`);
    const writesOf = (key: string) => world.history.byKey.get(world.history.named(key)) ?? [];
    const rulesIn = (value: Bytes | undefined) => {
      const plaintext = value && policies.get(toHex(value.subarray(...NONCE)));
      return plaintext && JSON.parse(text(plaintext)).policy;
    };
    const isOnlyCopy = (key: string, value: Bytes) => {
      const elsewhere = writesOf(key).filter((fact) => !world.history.holds(from, fact));
      if (!POLICY.test(key)) return USER_OR_KEY.test(key) && elsewhere.length === 0;
      // The rules of a policy may be those that it had at the fork, or that another cluster has given it.
      const atFork = writesOf(key).findLast((fact) => fact.index <= fork && !elsewhere.includes(fact)) ?? [];
      return ![atFork, elsewhere]
        .flat()
        .some(({ record }) =>
          record.ops.some((op) => op.key === key && rulesIn(op.value) === rulesIn(value)),
        );
    };
    for (const [key, value] of last)
      if (value && isOnlyCopy(key, value))
        world.violate('R13', `${machine.name} gave up the only copy of ${key} in ${lost} and keeps no set`);
    return;
  }
  // If no WAL reaches back to the fork, the stranded set is marked incomplete and may list too much.
  const unsure = !set.complete;
  if (set.to !== from.index || (set.from < fork + 1 && !unsure) || (set.complete && set.from !== fork + 1)) {
    world.violate('R13', `${machine.name} gave up ${lost} and reports ${set.from} to ${set.to}`);
  }
  if (unsure && set.from < fork + 1) world.count('loss reported too large');
  if (set.from > Math.max(fork + 1, oldest)) {
    world.violate('R13', `${machine.name} gave up ${lost} and reports only ${set.from} to ${set.to}`);
  }
  const own = ownRecords(world, from, set.from);
  if (set.records !== own.length) {
    world.violate('R13', `${machine.name}: the set of ${lost} says ${set.records} records`);
  }
  const truth = own.flatMap(({ index, record }) =>
    record.ops.map(({ key, value }) => `${index} ${value === undefined ? 'delete' : 'put'} ${key}`),
  );
  const changes = (await replication.strandedChanges(set.id, 0, 1_000_000)) ?? [];
  const told = changes.map(({ index, action, key }) => `${index} ${action} ${key}`);
  if (told.join('\n') !== truth.join('\n')) {
    world.violate('R13', `${machine.name}: the changes in the set of ${lost} are not those that were lost`);
  }
  if (set.operations !== truth.length) {
    world.violate('R13', `${machine.name}: the set of ${lost} says ${set.operations} changes`);
  }
  await checkValues(world, machine, set);
}

/** Checks that the values of a stranded set can be read: a list of names alone is not a copy of what was lost. */
async function checkValues(world: World, machine: Machine, set: StrandedSet): Promise<void> {
  const replication = machine.vault?.core.replication;
  for (let from: number | undefined = 0; from !== undefined && replication !== undefined;) {
    const page = await replication.exportStranded(set.id, { from, limit: 500 }, () => true);
    const unread = page.records?.find(({ action, value }) => action === 'put' && value === undefined);
    if (unread !== undefined) {
      world.violate(
        'R13',
        `${machine.name}: the value of ${unread.key} in record ${unread.index}, kept in a set, does not open`,
      );
      return;
    }
    from = page.next;
  }
}

/** Checks that each stranded set lists only WAL entries that this machine really had and that its current data lacks. */
async function checkNoExtraSets(world: World, rewinds: readonly Rewind[]): Promise<void> {
  for (const machine of world.machines) {
    const sets = await machine.vault?.core.replication.strandedSets().catch(() => []);
    const standing = world.history.standing(machine.name);
    for (const set of sets ?? []) {
      const known = rewinds.some(
        (rewind) => rewind.machine === machine && rewind.from.hash === set.head.hash,
      );
      const fact = world.history.records.get(set.head.hash);
      if (known || fact === undefined || standing === undefined) continue;
      // The set was saved before a repair that then switched to another primary, which has these entries. It is redundant, and
      // nothing is lost.
      if (world.history.holds(standing.head, fact)) world.count('set kept for nothing');
    }
  }
}

/** Checks that a promotion's report matches what was on the disk. */
async function checkPromotion(world: World, machine: Machine, before: Head | undefined): Promise<void> {
  const status = await machine.vault?.core.replication.status().catch(() => undefined);
  const told = status?.['last_promotion'] as
    | {
        last_index: number;
        last_hash: string;
        primary_announced_index: number | null;
        known_lost_records: number | null;
        forced: boolean;
      }
    | null
    | undefined;
  const head = world.history.standing(machine.name)?.head;
  if (told === null || told === undefined || before === undefined || head === undefined || told.forced)
    return;
  if (told.last_index < before.index) {
    world.violate(
      'R13',
      `${machine.name} was promoted at ${before.index} or later and says ${told.last_index}`,
    );
  }
  const announced = told.primary_announced_index;
  const lost = announced === null ? null : Math.max(0, announced - told.last_index);
  // The index of a cluster that lacks a whole epoch may count another branch.
  const mayBeUnknown = lost === 0 && head.epoch.counter > before.epoch.counter + 1;
  if (told.known_lost_records !== lost && !(mayBeUnknown && told.known_lost_records === null)) {
    world.violate('R13', `${machine.name} knows of ${lost} lost records and says ${told.known_lost_records}`);
  }
  const own = world.history.records.get(told.last_hash);
  if (own !== undefined && !world.history.holds(head, own)) {
    world.violate('R13', `${machine.name} says that it was promoted at a record that it does not hold`);
  }
}
