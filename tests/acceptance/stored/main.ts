/**
 * `node main.ts COMMIT SAMPLE...` builds the release of that commit from the git history, and lets it write each sample.
 * A sample's archive is named after it, with the release's version in place of `VERSION`.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Launch } from '../../../tools/cluster/node.ts';
import { needRoot } from '../../../tools/need.ts';
import { buildOf } from '../../chaos/other-build.ts';
import { Sample } from './sample.ts';
import { writeAssumedRenewals, writeExported, writeRejoined, writeRejoining } from './write-pair.ts';
import { writeRaft } from './write-raft.ts';

const WRITERS: Readonly<Record<string, (sample: Sample, launch: Launch) => Promise<void>>> = {
  'rejoined-VERSION': writeRejoined,
  'rejoining-VERSION': writeRejoining,
  'exported-VERSION': writeExported,
  'assumed-renewals-VERSION': writeAssumedRenewals,
  'raft-VERSION-shamir': (sample, launch) => writeRaft(sample, launch, 'shamir'),
  'raft-VERSION-static': (sample, launch) => writeRaft(sample, launch, 'static'),
};
/** A server stores the name of its host. */
const ON_EXAMPLE_HOST = ['unshare', '--uts', 'sh', '-c', 'hostname example && exec "$@"', '-'];

const [commit, ...names] = process.argv.slice(2);
const usage = `usage: main.ts COMMIT SAMPLE...\nsamples: ${Object.keys(WRITERS).join(' ')}`;
assert.ok(commit && names.length > 0 && names.every((name) => name in WRITERS), usage);

needRoot('the servers get another host name');
using build = mkdtempDisposableSync(join(tmpdir(), 'holdfast-release-'));
const { root, program } = buildOf({ folder: () => build.path }, commit);
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
for (const [name, write] of Object.entries(WRITERS).filter(([name]) => names.includes(name))) {
  await using sample = new Sample();
  await write(sample, { program, prefix: ON_EXAMPLE_HOST }).catch((cause: unknown) => {
    throw new Error(`${name} was not written:\n${sample.log}`, { cause });
  });
  sample.pack(name.replace('VERSION', version));
}
