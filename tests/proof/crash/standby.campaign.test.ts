import { testLostCommits, testPowerCuts } from './power-cuts.ts';

const recorded = testPowerCuts('standby', {
  images: { gate: 50, proof: 1000 },
  synced: ['wal-', 'state.next', 'data/.ldb', 'pages-shared-', 'index.next', 'db/.log'],
  events: ['create generations/2/wal-00000002', 'unlink generations/1/state'],
});
testLostCommits(recorded);
