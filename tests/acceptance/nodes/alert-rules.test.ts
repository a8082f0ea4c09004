/** The rules of automatic failover, the recovery window and expiry with their real durations, which promtool evaluates over given series. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../../tools/layers.ts';
import { needPrometheus } from '../../../tools/need.ts';

const TOKEN = 'holdfast_on_call_token_expiry_time';
const CERTIFICATE = 'holdfast_listener_certificate_expiry_time';
/** Samples of an expiry time that is `days` away at minute 15. */
const expiresIn = (days: number) => `${days * 86_400 + 15 * 60}x30`;

/** An alert, its metric, one sample a minute (`_` is none), the minutes at which it fires, and some at which it does not. */
const CASES = [
  ['AutoFailover', 'vault_replication_dr_seconds_since_auto_failover', '_ _ 0+60x70', [2, 61], [1, 62]],
  ['AutoFailover', 'vault_replication_dr_seconds_since_auto_failover', '-1 -1 4 64', [2], [1]],
  ['AutoFailoverNotArmed', 'vault_replication_dr_auto_failover_armed', '-1x14 0x14 1', [25], [14, 24, 30]],
  ['WitnessUnreachable', 'vault_replication_dr_witness_reachable', '-1x4 0 1 0 0 0 1', [9], [4, 5, 8, 10]],
  ['NodeUnfit', 'vault_core_unfit', '0 1 1 0', [2], [1, 3]],
  ['HookFailing', 'vault_replication_hook_failing', '_ 1 1 0', [2], [1, 3]],
  ['BackupWindowShrunk', 'holdfast_backup_window_shrunk', '0 1x6 0', [6], [5, 8]],
  ['BackupNotShared', 'holdfast_backup_window_nodes_without_access', '0 2x16 0', [16], [15, 18]],
  ['BackupNeedsOldKeys', 'holdfast_backup_window_needs_old_keys', '0 1x6 0', [6], [5, 8]],
  ['OnCallTokenRenewalDue', TOKEN, expiresIn(7), [26], [15, 25]],
  ['OnCallTokenRenewalDue', TOKEN, expiresIn(1), [15], [16]],
  ['OnCallTokenExpiring', TOKEN, expiresIn(1), [26], [15, 25]],
  ['OnCallTokenExpiring', TOKEN, `_x15 0x14 ${expiresIn(30)}`, [25], [14, 24, 30]],
  ['CertificateRenewalDue', CERTIFICATE, `${expiresIn(21)} ${expiresIn(365)}`, [26], [25, 31]],
  ['CertificateRenewalDue', CERTIFICATE, expiresIn(2), [14], [15]],
  ['CertificateRenewalDue', CERTIFICATE, `${expiresIn(1)} ${expiresIn(7)}`, [], [30, 60]],
] as const;

test('an automatic failover alerts with its first sample, and the other rules once their cause has lasted', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-rules-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const tests = CASES.map(([alert, metric, values, firing, quiet]) => {
    const expect = (value: number) => (minute: number) => ({
      expr: `count(ALERTS{alertname="Holdfast${alert}",alertstate="firing"}) or vector(0)`,
      eval_time: `${minute}m`,
      exp_samples: [{ labels: '{}', value }],
    });
    return {
      interval: '1m',
      input_series: [{ series: `${metric}{instance="b"}`, values }],
      promql_expr_test: [...firing.map(expect(1)), ...quiet.map(expect(0))],
    };
  });
  const file = join(folder, 'tests.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [join(ROOT, 'docs/alerts.yml')], tests }));
  const promtool = join(dirname(needPrometheus()), 'promtool');
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});
