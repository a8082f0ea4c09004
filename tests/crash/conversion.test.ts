import { testPowerCuts } from './power-cuts.ts';

testPowerCuts('conversion', {
  images: [300, 60],
  synced: ['wal-', 'state.next', 'data/.ldb', 'pages-shared-', 'index.next', 'db/.log', 'db.next/.log'],
});
