import { testLostCommits, testPowerCuts } from './power-cuts.ts';

const recorded = testPowerCuts('primary', {
  images: { gate: 50, proof: 1000 },
  synced: ['wal-', 'state.next', 'data/.ldb', 'own/.ldb', 'pages-shared-', 'index.next'],
  events: ['create generations/1/wal-00000003', 'unlink generations/1/pages-shared-1'],
});
testLostCommits(recorded);
