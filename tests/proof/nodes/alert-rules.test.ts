/** The rules with their real durations, and their links to the manual, which promtool evaluates over given series. */
import { test } from 'node:test';
import { CONDITIONS } from '@holdfast/api/conditions/table';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { ON_KUBERNETES, workspace } from '../../../server/src/deploy/testing/example.ts';
import { evaluate, SHIPPED } from './promtool.ts';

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
  ['ReloadFailed', 'holdfast_config_reload_failed', '0 1x6 0', [6], [5, 8]],
  ['RestartPending', 'holdfast_config_pending_restart', '0 2x61 0', [61], [60, 63]],
] as const;

test('an automatic failover alerts with its first sample, and the other rules once their cause has lasted', (t) => {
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
  evaluate(t, SHIPPED, tests);
});

test('the refusals of a fenced cluster page neither before nor after its rejoin, and errors elsewhere do', (t) => {
  const node = (instance: string, cluster: string, fenced: string, errors: string) => [
    { series: `vault_core_unsealed{instance="${instance}",cluster="${cluster}"}`, values: '1x20' },
    { series: `vault_core_fenced{instance="${instance}",cluster="${cluster}"}`, values: fenced },
    {
      series: `vault_core_response_status_code{instance="${instance}",code="503",type="5xx"}`,
      values: errors,
    },
  ];
  const untilRejoin = '0+60x10 600x9';
  const input_series = [
    ...node('active', 'a', '1x9 0x10', untilRejoin),
    ...node('standby', 'a', '0x20', untilRejoin),
    ...node('failing', 'b', '0x20', '0+60x20'),
  ];
  const promql_expr_test = [9, 11, 15].map((minute) => ({
    expr: 'count by (instance) (ALERTS{alertname="HoldfastRequestsFailing",alertstate="firing"})',
    eval_time: `${minute}m`,
    exp_samples: [{ labels: '{instance="failing"}', value: 1 }],
  }));
  evaluate(t, SHIPPED, [{ interval: '1m', input_series, promql_expr_test }]);
});

test('an alert links to a node that is up, and prefers a DR secondary', (t) => {
  const secondary = { series: 'vault_core_replication_dr_secondary{instance="b:8210"}', values: '1x5' };
  evaluate(t, SHIPPED, [
    linksTo('https://b:8200', [up('a:8210'), up('b:8210'), up('c:8210'), secondary]),
    linksTo('https://c:8200', [lost('a:8210'), lost('b:8210'), up('c'), secondary]),
    linksTo('http://127.0.0.1:8200', [lost('a:8210')]),
  ]);
});

test('in a generated deployment, an alert links to the API of the surviving site', async (t) => {
  const [onHosts, mixed] = [workspace(t), workspace(t)];
  await onHosts.generate({ more: 'ports { api = 9200 }' });
  evaluate(t, onHosts.path(LAYOUT.alerts), [
    linksTo('https://[fd00::3]:9200', [lost('a1.test:8210'), up('[fd00::3]:8210', 'b')]),
    linksTo('https://a2.test:9200', [up('a2.test:8210'), lost('10.1.0.1:8210', 'b')]),
    linksTo('https://10.1.0.1:9200', [lost('a1.test:8210'), lost('10.1.0.1:8210', 'b')]),
  ]);
  await mixed.generate({ second: ON_KUBERNETES });
  evaluate(t, mixed.path(LAYOUT.alerts), [
    linksTo('https://b.test:8200', [up('b/holdfast-0', 'b')]),
    linksTo('https://b.test:8200', [lost('a1.test:8210')]),
    linksTo('https://a1.test:8200', [lost('b/holdfast-0', 'b')]),
  ]);
});

test('in a generated deployment, the command of an alert addresses a node that is up', async (t) => {
  const folder = workspace(t);
  await folder.generate({ more: 'ports { api = 9200 }' });
  const alert = {
    exp_labels: { job: 'holdfast', instance: 'a1.test:8210', site: 'a', severity: 'page' },
    exp_annotations: {
      summary:
        "a1.test:8210 is down. To see whether its site still serves, run 'holdfast operator dr status -brief -address=https://10.1.0.1:9200'",
      condition: 'node-down',
      next_step: 'Start the server on the affected node, or repair its network. It catches up by itself.',
      runbook_url: 'https://10.1.0.1:9200/ui/manual/alerts.html#holdfastdown',
    },
  };
  evaluate(t, folder.path(LAYOUT.alerts), [
    {
      interval: '1m',
      input_series: [lost('a1.test:8210'), up('10.1.0.1:8210', 'b')],
      alert_rule_test: [{ eval_time: '5m', alertname: 'HoldfastDown', exp_alerts: [alert] }],
    },
  ]);
});

function up(instance: string, site = 'a'): object {
  return { series: `up{job="holdfast",instance="${instance}",site="${site}"}`, values: '1x5' };
}

/** The node goes down in the minute in which `linksTo` checks the alert. */
function lost(instance: string, site = 'a'): object {
  return { ...up(instance, site), values: '1 1 1 0' };
}

function linksTo(url: string, series: readonly object[]): object {
  const alert = {
    exp_labels: { instance: 'x', severity: 'page' },
    exp_annotations: {
      summary: 'The disk of x has no room for writes',
      condition: 'writes-refused',
      next_step: CONDITIONS['writes-refused'].next,
      runbook_url: `${url}/ui/manual/alerts.html#holdfastdiskfull`,
    },
  };
  return {
    interval: '1m',
    input_series: [...series, { series: 'vault_storage_disk_full{instance="x"}', values: '1x5' }],
    alert_rule_test: [{ eval_time: '3m', alertname: 'HoldfastDiskFull', exp_alerts: [alert] }],
  };
}
