import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  observedClusterOf,
  type StatusResponse,
  statusOfHealth,
  whoServes,
  writersIn,
} from './who-serves.ts';

const seen = (name: string, data: Record<string, unknown>) =>
  observedClusterOf({ cluster_name: name, cluster_id: '', api_address: `https://${name}` }, { data });

const HARDENED = { cluster_name: 'a', cluster_id: 'id-a', api_address: '' };

test('of two primaries the later epoch serves, and the other is named', () => {
  const { summary } = whoServes(
    [1, 2].map((counter) => seen(`p${counter}`, { mode: 'primary', epoch: { counter } })),
  );
  assert.match(summary, /^p2 \(https:\/\/p2\) serves now\. p1 .* also accepts writes/);
});

test('without a primary the secondary with the highest WAL index is named', () => {
  const standbys = [7, 9].map((last_wal) => seen(`s${last_wal}`, { mode: 'secondary', last_wal }));
  const { serving, summary } = whoServes([seen('old', { mode: 'primary', role: 'fenced' }), ...standbys]);
  assert.equal(serving, null);
  assert.match(summary, /highest WAL index is s9/);
});

test('another cluster behind the same address does not count as this one', () => {
  assert.equal(seen('a', { mode: 'primary', cluster_name: 'b' }).state, 'unreachable');
});

test('a rebuilt site is not its own rival at the addresses of its other nodes', () => {
  const at = (cluster_id: string, own: string) =>
    observedClusterOf(
      { cluster_name: 'a', cluster_id, api_address: `https://${cluster_id}` },
      { data: { mode: 'primary', serving: { this_cluster: true, cluster_id: own } } },
    );
  const { summary, clusters } = whoServes([{ ...at('new', 'new'), this_cluster: true }, at('old', 'new')]);
  assert.deepEqual([summary, writersIn(clusters)], ['a (https://new) serves now.', []]);
  assert.match(whoServes([at('new', 'new'), at('old', 'old')]).summary, /also accepts writes/);
});

test('a cluster that serves outside the replication set counts as a writer', () => {
  const cluster = { cluster_name: 'a', cluster_id: '1', api_address: 'https://a' };
  const writes = (answer: StatusResponse | 'sealed') =>
    writersIn([observedClusterOf(cluster, answer, 'set')]).length === 1;
  assert.equal(writes({ data: { mode: 'disabled' } }), true);
  assert.equal(writes({ data: { mode: 'primary', cluster_id: 'another set' } }), true);
  assert.equal(writes({ data: { mode: 'secondary', cluster_id: 'another set' } }), false);
  assert.equal(writes({ data: { mode: 'primary', role: 'fenced', cluster_id: 'set' } }), false);
  const lapsed = (stop_reads: boolean) => ({
    data: { mode: 'primary', write_lease: { state: 'lapsed', stop_reads } },
  });
  assert.deepEqual([writes(lapsed(false)), writes(lapsed(true))], [true, false]);
  assert.equal(writes(statusOfHealth(HARDENED, 200, { replication_dr_mode: 'primary' })), true);
  assert.equal(writes(statusOfHealth(HARDENED, 503, { replication_dr_mode: 'primary' })), false);
  const { summary } = whoServes([observedClusterOf(cluster, { data: { mode: 'disabled' } })]);
  assert.equal(summary, 'a (https://a) serves now, outside this replication set.');
});

test('the redacted health of a cluster gives its state, and no more than it knows', () => {
  const health = {
    cluster_name: '',
    cluster_id: 'id-a',
    replication_dr_mode: 'primary',
    replication_dr_set_id: 'set',
    replication_dr_epoch: { counter: 2 },
  };
  const seen = (status: number, more = {}) =>
    observedClusterOf(HARDENED, statusOfHealth(HARDENED, status, { ...health, ...more }), 'set');
  assert.deepEqual([seen(200).state, seen(200).epoch], ['serving', 2]);
  assert.equal(seen(503).state, 'replaced');
  assert.equal(seen(503, { write_lease_lapsed: true }).state, 'out-of-service');
  assert.equal(seen(503, { storage_problem: 'the database is unreachable' }).state, 'unreachable');
  assert.equal(seen(200, { replication_dr_set_id: 'other' }).state, 'left');
  assert.equal(seen(472, { replication_dr_mode: 'secondary', cluster_id: 'id-b' }).state, 'unreachable');
  const secondary = seen(472, { replication_dr_mode: 'secondary' });
  assert.match(whoServes([{ ...secondary, last_index: 7 }, secondary]).summary, /unknown which DR secondary/);
});
