/** All scenarios by name. */
import type { Scenario } from './scenario.ts';
import { clockScenario } from './scenarios/clock.ts';
import {
  clonePrimaryScenario,
  cloneSecondaryScenario,
  rollbackPrimaryScenario,
  rollbackSecondaryScenario,
} from './scenarios/clone.ts';
import { conversionScenario } from './scenarios/conversion.ts';
import { rotPrimaryScenario, rotSecondaryScenario } from './scenarios/corruption.ts';
import { diskFullScenario, slowDiskScenario, syncErrorScenario } from './scenarios/disk.ts';
import { watchedEnableScenario } from './scenarios/enable.ts';
import { enduranceScenario } from './scenarios/endurance.ts';
import { failoverScenario } from './scenarios/failover.ts';
import { fewFilesScenario } from './scenarios/files.ts';
import {
  hostileBodiesScenario,
  idleConnectionsScenario,
  memoryScenario,
  processorScenario,
  slowClientsScenario,
} from './scenarios/flood.ts';
import { hostsScenario } from './scenarios/hosts.ts';
import { killScenario } from './scenarios/kill.ts';
import { nodesScenario, raftDebianScenario, raftPowerScenario, raftScenario } from './scenarios/nodes.ts';
import { outagesScenario, overloadScenario } from './scenarios/outages.ts';
import {
  clientPartitionScenario,
  partitionScenario,
  silentPartitionScenario,
  slowLinkScenario,
} from './scenarios/partition.ts';
import { pauseScenario, zombieScenario } from './scenarios/pause.ts';
import { secondDisasterScenario } from './scenarios/second-disaster.ts';
import { stormScenario } from './scenarios/storm.ts';
import { switchoverScenario } from './scenarios/switchover.ts';
import { tlsRotationScenario, tlsStrangersScenario } from './scenarios/tls.ts';
import { wanScenario } from './scenarios/wan.ts';
import { witnessRaftScenario, witnessScenario } from './scenarios/witness.ts';
import { linkCutScenario, siteLossScenario } from './scenarios/witness-agent.ts';

export const SCENARIOS: readonly Scenario[] = [
  nodesScenario,
  raftScenario,
  raftDebianScenario,
  raftPowerScenario,
  witnessScenario,
  witnessRaftScenario,
  siteLossScenario,
  linkCutScenario,
  wanScenario,
  outagesScenario,
  overloadScenario,
  killScenario,
  switchoverScenario,
  failoverScenario,
  secondDisasterScenario,
  zombieScenario,
  pauseScenario,
  partitionScenario,
  silentPartitionScenario,
  clientPartitionScenario,
  slowLinkScenario,
  diskFullScenario,
  slowDiskScenario,
  syncErrorScenario,
  fewFilesScenario,
  rotPrimaryScenario,
  rotSecondaryScenario,
  rollbackPrimaryScenario,
  rollbackSecondaryScenario,
  cloneSecondaryScenario,
  clonePrimaryScenario,
  clockScenario,
  stormScenario,
  tlsRotationScenario,
  tlsStrangersScenario,
  idleConnectionsScenario,
  slowClientsScenario,
  hostileBodiesScenario,
  memoryScenario,
  processorScenario,
  hostsScenario,
  watchedEnableScenario,
  conversionScenario,
  enduranceScenario,
];

export function descriptionOf({ covers, about, rounds, onRequest, cases }: Scenario): string {
  const when = onRequest === undefined ? `${rounds} rounds` : `on request: ${onRequest}`;
  return `${covers}: ${about} (${when})${cases ? `; cases: ${cases.join(', ')}` : ''}`;
}
