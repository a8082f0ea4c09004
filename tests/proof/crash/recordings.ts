/** The runs that are recorded, by name. */
import { recordConversion } from './record-conversion.ts';
import { recordPrimary } from './record-primary.ts';
import { recordRejoin } from './record-rejoin.ts';
import { recordStandby } from './record-standby.ts';

export const RECORDERS = {
  primary: recordPrimary,
  standby: recordStandby,
  rejoin: recordRejoin,
  conversion: recordConversion,
} as const;

export type RecorderName = keyof typeof RECORDERS;

export const RECORDER_NAMES: readonly RecorderName[] = ['primary', 'standby', 'rejoin', 'conversion'];
