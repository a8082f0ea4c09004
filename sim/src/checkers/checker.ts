/** The events that an invariant's checker can observe. They are ground truth, not the product's own status reports. */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import type { Frame } from '@holdfast/core/replication/performance/protocol/frames';
import type { Reply } from '../world/api.ts';
import type { FileAccess } from '../world/backup-directory.ts';
import type { Phase } from '../world/environment.ts';
import type { Commit, LedgerState } from '../world/history.ts';
import type { HookCall } from '../world/hook-receiver.ts';
import type { Machine } from '../world/machine.ts';
import type { AccountCommand } from '../world/outside.ts';
import type { PerformanceSet } from '../world/performance-set.ts';
import type { Command, World } from '../world/world.ts';

export type Invariant = {
  /** As in docs/internals/guarantees.md. */
  readonly id: string;
  readonly sentence: string;
  readonly watch: (world: World) => Checker;
};

/** An invariant of a performance replication set. Its checker sees the events of all regions. */
export type SetInvariant = Omit<Invariant, 'watch'> & { readonly watch: (set: PerformanceSet) => Checker };

/** A frame of the performance replication protocol. */
export type Transmission = {
  readonly from: string;
  readonly to: string;
  readonly connection: number;
  /** The certificate of `to`. */
  readonly peerCertificate: Uint8Array;
  readonly bytes: Uint8Array;
  readonly frame: Frame;
};

export interface Checker {
  /** A commit has become durable. */
  committed?(commit: Commit): void;
  /** A row of the active generation was deleted without a new head that accounts for it. */
  erased?(machine: Machine, key: string): void;
  /** A machine switched to another generation of data. */
  switched?(machine: Machine, from: LedgerState | undefined, to: LedgerState): void;
  /** A machine was replaced by a new one of the same name. The old disk's contents no longer count. */
  renewed?(machine: Machine): void;
  /** A response leaves a process. */
  answered?(machine: Machine, request: Request, reply: Reply): void;
  /** The same, just before `answered`, when the process is a standby node. */
  answeredByStandby?(machine: Machine, request: Request, reply: Reply): void;
  /** The success of an operator's command leaves a process. */
  acknowledged?(command: Command, reply: Reply): void;
  /** The operator got a response, or timed out. */
  commanded?(command: Command): void;
  performanceSent?(transmission: Transmission): void;
  performanceDelivered?(transmission: Transmission): void;
  /** This and the next three are about DR links only. */
  sent?(from: string, to: string, connection: number, frame: Uint8Array): void;
  delivered?(from: string, to: string, connection: number, frame: Uint8Array): void;
  /** `name` is the common name of the certificate that the connecting side showed. */
  opened?(from: string, to: string, connection: number, name: string): void;
  closed?(from: string, to: string, connection: number): void;
  sealed?(machine: Machine, key: string, nonce: string, aad: Uint8Array, plaintext: Uint8Array): void;
  logged?(machine: Machine, level: string, message: string, fields: Json): void;
  audited?(machine: Machine, line: string): void;
  /** The external service has executed a command. */
  ordered?(order: AccountCommand): void;
  /** A cluster has written, read or deleted a file in the backup directory. */
  accessed?(machine: Machine, access: FileAccess): void;
  hooked?(call: HookCall): void;
  booted?(machine: Machine, problem: string | undefined): void;
  phaseEnded?(phase: Phase): void | Promise<void>;
}
