/** Bugs in performance replication. */
import type { Mutant } from '../src/mutants/mutant.ts';

const FEED = 'replication/performance/primary/filtered-feed.ts';
const PASSING = 'const passing = ops.filter(({ key }) => selection.includes(key));';
const SECONDARY = 'replication/performance/secondary';

export const PERFORMANCE_MUTANTS: readonly Mutant[] = [
  {
    name: 'leases-are-shipped',
    file: FEED,
    find: PASSING,
    replace:
      "const passing = ops.filter(({ key }) => selection.includes(key) || key.startsWith('local/lease/'));",
    breaks: "the primary's leases are sent to its performance secondaries",
    profile: 'performance',
  },
  {
    name: 'the-token-is-forwarded',
    file: 'requests/kernel/forwarding/to-primary.ts',
    find: 'const requestFields = { operation, path, body, query: forwardedQuery(request), wrapTtlMs };',
    replace:
      'const requestFields = { operation, path, body, query: forwardedQuery(request), wrapTtlMs, token: request.token };',
    breaks: "a forwarded request carries the caller's service token to the primary",
    profile: 'performance',
  },
  {
    name: 'the-filter-is-read-once',
    file: FEED,
    find: 'isSame && last.revision === revision',
    replace: 'last !== undefined',
    breaks: 'a changed filter applies only to the next connection',
    profile: 'performance',
  },
  {
    name: 'a-lost-call-is-repeated',
    file: `${SECONDARY}/secondary-role.ts`,
    find: 'const reply = await session.call(name, body);',
    replace: `const reply = await session.call(name, body).catch(async () => {
      do await timers.sleep(100);
      while (this.follower?.session === undefined);
      return this.follower.session.call(name, body);
    });`,
    breaks: 'a forwarded write whose reply was lost is sent again',
    profile: 'performance',
  },
  {
    name: 'forwarded-is-authorized',
    file: 'requests/kernel/matrix/matrix.ts',
    find: "['adoptCaller', 'authorize']",
    replace: "['adoptCaller']",
    breaks: 'the primary trusts the stale policies of a secondary',
    profile: 'performance',
  },
  {
    name: 'a-reply-counts-as-applied',
    file: `${SECONDARY}/secondary-role.ts`,
    find: 'await session.applied.reachedWithin(index, waitMs, timers, session.signal);',
    replace: 'true;',
    breaks: 'a forwarded write is acknowledged before it has reached the secondary',
    profile: 'performance',
  },
  {
    name: 'a-mixture-counts-as-whole',
    file: `${SECONDARY}/applier.ts`,
    find: 'this.#update({ partial: true, staging: undefined, applying });',
    replace: 'this.#update({ staging: undefined, applying });',
    breaks: 'a secondary serves a mixture of two histories during a resync',
    profile: 'performance-promotions',
  },
  {
    name: 'staged-writes-are-committed-early',
    file: `${SECONDARY}/change-receiver.ts`,
    find: 'else if (mine.root === check.root) await',
    replace: 'else if (mine.root === check.root || (await applier.staged.hasAny())) await',
    breaks: 'a performance secondary gives up its last whole copy during a resync',
    profile: 'performance-promotions',
  },
  {
    name: 'a-mount-appears-before-its-data',
    file: `${SECONDARY}/change-receiver.ts`,
    find: 'applier.hold(intersection(applier.held, filter));',
    replace: 'applier.hold(filter);',
    breaks: 'a mount that a filter lets pass again is served before its data has arrived',
    profile: 'performance',
  },
  {
    name: 'dr-addresses-are-not-advertised',
    file: 'replication/performance/primary/primary-role.ts',
    find: '...clusterAddresses, ...this.#drAddresses.list()]',
    replace: '...clusterAddresses]',
    breaks: "the performance link does not resume after a DR failover on the primary's side",
    profile: 'performance-dr',
  },
  {
    name: 'a-resync-deletes-nothing',
    file: 'replication/sync/by-differences.ts',
    find: 'if (!more) for (const key of surplus) writes.push({ key, value: undefined });',
    replace: '',
    breaks: 'filtered and deleted entries stay on a secondary',
    profile: 'performance',
  },
  {
    name: 'promoted-in-the-same-epoch',
    file: 'replication/performance/commands/promote.ts',
    find: 'openEpoch(tx, env, epochs, isLossless ? { ...facts, isLossless } : facts, above);',
    replace: '',
    breaks: 'two performance primaries write in one epoch',
    profile: 'performance-promotions',
  },
  {
    name: 'a-fenced-primary-writes-on',
    file: 'replication/performance/fencing/fencer.ts',
    find: 'await stopWriting(barrier, tx);',
    replace: '',
    breaks: 'a performance primary accepts shared writes after it has learned of its successor',
    profile: 'performance-promotions',
  },
];
