import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessDeployment } from './assess.ts';
import type { Generated } from './files.ts';
import type { NodeFiles, NodeReport } from './report.ts';

const NODE = 'a1:8200';
const [NEW, OLD] = ['sha256:new', 'sha256:old'] as const;
const HOST = { node: NODE, site: 'a', files: [{ name: 'unit', state: NEW }] };
const installed = (state: NodeFiles['files'][number]['copied']) => ({ installed: { path: '/unit', state } });

function having(file: Partial<NodeFiles['files'][number]>, systemd = true): { files: NodeFiles } {
  const files = [{ name: 'unit', copied: NEW, ...installed(NEW), awaits_restart: false, ...file }];
  return { files: { directory: '/etc', systemd, files } };
}

/** The state of the deployment and of the check, then the findings and what was not checked. */
function assess(
  more: Partial<NodeReport>,
  generated: Partial<Generated> = {},
  missing: string[] = [],
): string {
  const report: NodeReport = {
    ...{ cluster_id: 'a', cluster_name: 'a', api_address: `https://${NODE}`, cluster_address: 'a1:8201' },
    ...{ role: 'primary', active: true, version: '1', time: 0, public_addr: '', token_is_portable: true },
    ...{ nodes: [], peers: [], settings: [] },
    checks: [{ name: 'configuration', subject: '', state: 'go', reason: '', remedy: '' }],
    ...more,
  };
  const problem = { name: 'nodes', subject: '', state: 'unknown', reason: 'Down.', remedy: '' } as const;
  const { state, checks, findings, not_checked } = assessDeployment(
    {
      visits: [{ node: NODE, report, aheadMs: [0, 0] }],
      missing: missing.map((node) => ({ node, cluster_name: '', cluster_id: '', problem })),
      sites: [],
    },
    { plan: { kind: 'planned', paths: [] }, hosts: [HOST], podSites: [], ...generated },
  );
  return [
    state,
    checks.find(({ name }) => name === 'files')?.state,
    ...findings.map(({ nodes, reason, remedy }) => `${nodes} ${reason} ${remedy}`.trim()),
    ...not_checked,
  ].join(' | ');
}

test('a finding names the first step that was left out', () => {
  assert.match(assess(having({})), /^go \| go \| Keys .* HAProxy and Prometheus\.$/);
  for (const [file, expected] of [
    [{ copied: OLD, ...installed(OLD) }, /a1:8200 \/etc\/unit differs .* Copy [^|]+\| Keys/],
    [{ copied: 'missing' }, /\/etc\/unit is missing/],
    [{ copied: 'not-generated' }, /\/etc\/unit differs/],
    [installed(OLD), /a1:8200 \/unit differs .* run "sh \/etc\/install.sh"/],
    [installed('missing'), / \/unit is missing/],
    [{ copied: 'unreadable', ...installed(OLD) }, / \/unit differs .* after copying/],
    [{ awaits_restart: true }, /\/unit has changed since .* restart/],
  ] as const) {
    assert.match(assess(having(file)), /^warn \| warn \| /);
    assert.match(assess(having(file)), expected);
  }
});

test('the description is compared with the directory and with the nodes', () => {
  const warns = (generated: Partial<Generated>) =>
    assess(having({}), generated).replace(/^warn \| warn /, '');
  assert.match(
    warns({ plan: { kind: 'planned', paths: [...'abcdefg'] } }),
    /^\| .* a, b, c, d, e and 2 more/,
  );
  assert.match(warns({ plan: { kind: 'refused', problem: 'edited' } }), /^\| .* generated: edited/);
  assert.match(warns({ hosts: [{ ...HOST, files: [] }] }), /^\| a1:8200 No files/);
  assert.match(
    warns({ hosts: [{ ...HOST, node: 'a2:8200' }] }),
    /a2:8200 .* no such node.* a1:8200 .* not have/,
  );
});

test('a host that is down, or whose site is, is not called absent', () => {
  const hosts = [HOST, { ...HOST, node: 'a2:8200' }, { ...HOST, node: 'b2:8200', site: 'b' }];
  assert.match(assess(having({}), { hosts }, ['a2:8200']), /^unknown \| unknown \| a2:8200 Down. \| Keys/);
});

test('what cannot be known neither passes nor fails', () => {
  for (const [shown, expected] of [
    [assess({}), /without a configuration file: a1:8200/],
    [assess({}, { hosts: [], podSites: ['a'] }), /pod: a1:8200/],
    [assess(having({}), { plan: { kind: 'no-secrets' } }), /needs secrets/],
    [assess(having({ name: 'other' })), /unit, which the node does not report/],
    [assess(having({ copied: 'unreadable' })), /\| unit, which the server may not read/],
    [assess(having(installed('unreadable'))), /\/unit, which the server may not read/],
    [assess(having(installed('missing'), false)), /systemd does not run/],
  ] as const) {
    assert.match(shown, /^go \| unknown \| /);
    assert.match(shown, expected);
  }
  assert.match(
    assess({ ...having({}), checks: [] }),
    /^go \| go \| The configuration of a node that runs without/,
  );
});
