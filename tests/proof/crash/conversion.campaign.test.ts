import { testPowerCuts } from './power-cuts.ts';

testPowerCuts('conversion', {
  images: { gate: 60, proof: 300 },
  synced: ['wal-', 'state.next', 'data/.ldb', 'pages-shared-', 'index.next', 'db/.log', 'db.next/.log'],
});
