/** The runs that are recorded, and what the power cuts of each must reach. */
import { recordConversion } from './record-conversion.ts';
import { recordPrimary } from './record-primary.ts';
import { recordRejoin } from './record-rejoin.ts';
import { recordStandby } from './record-standby.ts';

export type Recorder = {
  readonly name: string;
  readonly record: typeof recordPrimary;
  /** At full size. */
  readonly images: number;
  /** Kinds of files at whose syncs the power must be cut. */
  readonly synced: readonly string[];
  /** Changes of names that the recording must contain. */
  readonly events?: readonly string[];
  /** It begins with commits that only the WAL has. */
  readonly beginsWithCommits?: true;
};

const STORE = ['wal-', 'state.next', 'data/.ldb', 'pages-shared-', 'index.next'];

export const RECORDERS: readonly Recorder[] = [
  {
    name: 'primary',
    record: recordPrimary,
    images: 1000,
    synced: [...STORE, 'own/.ldb'],
    events: ['create generations/1/wal-00000003', 'unlink generations/1/pages-shared-1'],
    beginsWithCommits: true,
  },
  {
    name: 'standby',
    record: recordStandby,
    images: 1000,
    synced: [...STORE, 'db/.log'],
    events: ['create generations/2/wal-00000002', 'unlink generations/1/state'],
    beginsWithCommits: true,
  },
  { name: 'rejoin', record: recordRejoin, images: 400, synced: ['wal-', 'index.next'] },
  {
    name: 'conversion',
    record: recordConversion,
    images: 300,
    synced: [...STORE, 'db/.log', 'db.next/.log'],
  },
];
