import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../api/call.ts';
import { contactOf } from './contact.ts';
import { parseDr } from './facts.ts';
import { roleText } from './labels.ts';
import { otherClusters, servingLabel, thisCluster } from './names.ts';

const NOW = Date.parse('2026-12-17T03:12:48Z');
const HEARD = '2026-12-17T03:12:08Z';

const PRIMARY = { api_address: 'https://a:8200', cluster_address: 'https://a:8201', last_heartbeat: HEARD };

const secondary = (more: Json): Json => ({
  mode: 'secondary',
  role: 'secondary',
  primaries: [PRIMARY],
  connection_state: 'ready',
  last_contact: HEARD,
  last_wal: 7,
  commands: [{ command: 'promote', allowed: true }],
  ...more,
});

test('the status says who serves, and what a command needs', () => {
  const dr = parseDr({
    mode: 'primary',
    role: 'fenced',
    serving: {
      this_cluster: false,
      cluster_name: 'dublin',
      api_address: 'https://b:8200',
      seconds_since_heard: 3,
    },
    protection: { protected: false, known: 1, connected: 0, unconfirmed_records: null },
    commands: [{ command: 'disable-primary', allowed: false, forcible: true, reason: 'dublin serves' }],
  });
  assert.equal(servingLabel(dr.serving, 'the new primary'), 'dublin');
  assert.equal(dr.protection?.protected, false);
  assert.equal(dr.commands[0]?.forcible, true);
  assert.deepEqual(otherClusters(dr), [{ label: 'dublin', apiAddress: 'https://b:8200' }]);
  assert.equal(parseDr({ mode: 'secondary', role: 'idle', serving: null }).serving, undefined);
});

test('the role of a primary does not rate its protection', () => {
  const seal = { initialized: true, sealed: false } as Parameters<typeof roleText>[0];
  for (const connected of [0, 1]) {
    const protection = { protected: connected > 0, known: 1, connected };
    assert.equal(roleText(seal, parseDr({ mode: 'primary', role: 'primary', protection })), 'DR primary');
  }
});

test('a primary is alive, silent, or no longer the primary', () => {
  const kind = (more: Json): string => contactOf(parseDr(secondary(more)), NOW).kind;
  assert.deepEqual(contactOf(parseDr(secondary({ seconds_since_contact: 0.4 })), NOW), {
    kind: 'alive',
    secondsAgo: 0.4,
  });
  // The link is connected, but has been silent for 40 seconds.
  assert.deepEqual(contactOf(parseDr(secondary({})), NOW), { kind: 'silent', time: HEARD, secondsAgo: 40 });
  const cut = { connection_state: 'transient_failure' };
  assert.equal(kind({ ...cut, seconds_since_contact: 0.4 }), 'silent');
  assert.equal(kind({ ...cut, last_contact: null }), 'never');
  assert.equal(kind({ ...cut, primary_sealed: true }), 'demoted');
  assert.equal(kind({ ...cut, link_refusal: 'revoked' }), 'revoked');
  assert.equal(kind({ ...cut, link_refusal: 'replaced', primary_sealed: true }), 'replaced');
  assert.equal(kind({ ...cut, last_error: 'this secondary was revoked' }), 'silent', 'no message decides');
  assert.equal(kind({ role: 'replaced' }), 'replaced');
  assert.equal(kind({ role: 'idle' }), 'none');
});

test('a cluster is called by the name that a person chose, or else by its address', () => {
  const named = (clusterName: string) =>
    thisCluster({ clusterName, clusterId: '9f12' } as Parameters<typeof thisCluster>[0], 'https://b:8200');
  assert.deepEqual([named('dublin').label, named('dublin').word], ['dublin', 'dublin']);
  for (const generated of ['', 'vault-cluster-9f12ab34']) {
    const { label, word, isNamed, id } = named(generated);
    assert.deepEqual([label, word, isNamed, id], ['b:8200', 'b:8200', false, '9f12']);
  }
  assert.equal(named('Zürich ').word, 'b:8200', 'a name that is hard to type is not asked for');
});
