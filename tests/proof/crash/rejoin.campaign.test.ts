import { testPowerCuts } from './power-cuts.ts';

testPowerCuts('rejoin', { images: { gate: 50, proof: 400 }, synced: ['wal-', 'index.next'] });
