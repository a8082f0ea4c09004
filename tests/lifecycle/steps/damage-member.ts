/** One bit flips on the disk of a Raft node, in its store or in its etcd. Clients notice nothing, and the node repairs itself. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import type { Step } from '../step.ts';

/** The bit is in the byte that follows `text` by `offset`, in every stored version. `logged` shows that it was found. */
const PLACES = [
  { files: 'generations/*/data/*.ldb', text: 'keyring', offset: 30, logged: /copy is verified/ },
  { files: 'raft/etcd/member/snap/db', text: '"etcdMinor":', offset: 0, logged: /promoted node to voter/ },
] as const;

export const damageMember: Step = {
  name: 'damage-member',
  obstacle: ({ nodes }, { storage }) =>
    storage === 'raft' ? nodes < 3 && 'the other nodes would have no quorum' : 'the nodes store no data',
  explains: ({ primary }) => [
    new RegExp(
      `^${primary.name}-\\d+: .*\\[(?:ERROR|WARN)\\].*(?:damaged|Raft log of a node differs|its checksum)`,
    ),
  ],
  async run({ primary }, random) {
    const [server, { files, text, offset, logged }] = [random.pick(primary.servers), random.pick(PLACES)];
    const repairs = () =>
      primary.servers.flatMap(({ node }) => readFileSync(node.logFile, 'utf8').split(logged)).length;
    await primary.stop(undefined, [server]);
    const before = repairs();
    for (const path of globSync(join(server.node.dataFolder, files))) {
      const bytes = readFileSync(path);
      for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
        bytes.writeUInt8(bytes.readUInt8(at + text.length + offset) ^ 1, at + text.length + offset);
      writeFileSync(path, bytes);
    }
    await primary.resume([server]);
    await until(`${server.node.name} has repaired ${files}`, () => repairs() > before);
    await settled(primary);
    const { data } = await primary.operate('POST', 'sys/replication/merkle-check', {});
    assert.deepEqual(
      Object.values(data.raft_nodes),
      primary.servers.map(() => 'intact'),
    );
  },
};
