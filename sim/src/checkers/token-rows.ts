/** Checks that the rows of a token and its lease are all present or all absent (R2). */
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

/** Reads only the names of rows, because their contents are encrypted. Rows that a revocation has yet to clean up are skipped. */
export function checkTokenRows(world: World, machine: Machine): void {
  const wrong = wrongIn(world, machine);
  if (wrong !== undefined) world.violate('R2', `${machine.name}: ${wrong}`);
}

/** The suffix of a token's lease ID. That of a secret's lease has 24 random characters. */
const OF_TOKEN = /^h[0-9a-f]{64}$/;

function wrongIn(world: World, machine: Machine): string | undefined {
  const generation = world.history.standing(machine.name)?.generation;
  if (generation === undefined) return undefined;
  const names = (prefix: string): readonly string[] => {
    const row = `g/${generation}/data/local/${prefix}`;
    return [...machine.disk.rows.entries(row, `${row}\uffff`)].map(([key]) => key.slice(row.length));
  };
  if (names('token/revoked/').length > 0) return undefined;
  const ids = new Set(names('token/id/'));
  const leases = new Set(names('lease/id/'));
  const accessors = names('token/accessor/').length + names('token/ns-accessor/').length;
  if (accessors !== ids.size) return `${ids.size} tokens and ${accessors} accessors`;
  for (const child of names('token/parent/')) {
    if (!ids.has(child.split('/')[1] ?? '')) return `the child ${child} is no token`;
  }
  for (const hole of names('cubbyhole/')) {
    if (!ids.has(hole.split('/')[0] ?? '')) return `the cubbyhole ${hole} is of no token`;
  }
  const expiries = names('lease/expires/').map((name) => name.slice(name.indexOf('/') + 1));
  for (const lease of expiries) if (!leases.has(lease)) return `the lease ${lease} ends and is not there`;
  if (new Set(expiries).size !== expiries.length) return 'a lease ends twice';
  for (const lease of leases) {
    const token = lease.slice(lease.lastIndexOf('/') + 1).replace(/\.\w+$/, '');
    if (OF_TOKEN.test(token) && !ids.has(token.slice(1))) return `the lease ${lease} is of no token`;
  }
  return leases.size === expiries.length
    ? undefined
    : `${leases.size} leases, and ${expiries.length} of them end`;
}
