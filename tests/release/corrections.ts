/** What this build deliberately changes of the last release. Every other change fails the check. */
import { readFileSync } from 'node:fs';
import type { Accepted, Break } from './comparison.ts';

export const LAST_RELEASE = '1f8d84ee';

const BREAKS: readonly Break[] = [
  { change: /.*GET sys\/features: lost field \.data\.in_use\..*/, step: 'Do not read from `in_use`' },
  {
    change: /.*: (?:value of \S+: "?0"? became .*"semi-sync".*|lost field \S+\.durability as number)/,
    step: 'durability = "local"',
  },
  {
    change:
      /(?:here-document|loop over hosts|no input) on a terminal, holdfast (?!.* -yes ).*: (?:exit code 0 became (?:exit code 1|waiting for input)|lost Success!|lost next=0)/,
    step: 'Add `-yes` to scripts',
  },
  {
    change:
      /typed on a terminal, holdfast namespace delete absent: exit code 0 after 0 questions became exit code 0 after 1 questions/,
    step: 'Add `-yes` to scripts',
  },
  ...[
    /no token, (?:GET|POST) sys\/(?:generate-root(?:-token)?|rekey(?:-recovery-key)?)\/\w+: status [24]00 became status 403/,
    /.*: value of \S+(?:unauthenticatedAccess|enable_unauthenticated_access): \["generate-operation-token","generate-root","rekey"\] became \["generate-operation-token"\]/,
    /.* sys\/replication\/dr\/doctor\/node: value of \S+: "generate-operation-token, generate-root, rekey" became .*/,
  ].map((change) => ({
    change,
    step: 'Give key holders a token',
  })),
  {
    change: /warning, POST auth\/approle-typo\/role\/a: status 200 became status 400/,
    step: 'Correct misspelled',
  },
  {
    change: /.*, DELETE sys\/plugins\/catalog\/(?:absent|mistyped): status 200 became status 400/,
    step: 'Name the type',
  },
  {
    change: /.*(?:operator (?:dr|performance) revived|sys\/replication\/(?:dr|performance)\/revived).*/,
    step: '`operator dr revived`',
  },
  { change: /.*operator dr verdict.*/, step: '`operator dr verdict`' },
  { change: /declarations: lost flag -since of operator dr backup changes/, step: '`-since`' },
  { change: /.* snapshot inspect .*: value of \.StatsKV\[\]\.Name: .*/, step: 'Do not read key counts' },
];

export const ACCEPTED: Accepted = {
  breaks: BREAKS,
  changelog: readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8'),
};
