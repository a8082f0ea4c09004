import { after } from 'node:test';
import { engineConformance } from '@holdfast/core/storage/engine/testing/conformance';
import { needBundledEtcd, needEtcd } from '../../../../../tools/need.ts';
import { memberFlags } from '../flags.ts';
import { openEtcdEngine } from '../open.ts';
import { startEtcd } from '../testing/etcd-cluster.ts';

const programs = { "Debian's etcd": needEtcd(), 'the bundled etcd': needBundledEtcd() };
const settings = { raft: memberFlags(), etcd: [] };
const sites = await Promise.all(
  Object.entries(programs).flatMap(([name, program]) =>
    (['raft', 'etcd'] as const).map(async (type) => ({
      name,
      type,
      etcd: await startEtcd(program, 1, settings[type]),
    })),
  ),
);
after(() => Promise.all(sites.map(({ etcd }) => etcd.stop())));

let prefixes = 0;

for (const { name, type, etcd } of sites) {
  engineConformance(`${type} on ${name}`, async () => {
    const prefix = `test-${prefixes++}/`;
    return { open: async () => openEtcdEngine(etcd.client, { type, prefix }) };
  });
}
