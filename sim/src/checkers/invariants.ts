/** All invariants that the simulation watches. */

import type { Invariant, SetInvariant } from './checker.ts';
import { R1 } from './r01-an-acknowledged-write-is-durable.ts';
import { R2 } from './r02-one-request-is-one-record.ts';
import { R3 } from './r03-a-secondary-is-a-prefix.ts';
import { R4 } from './r04-records-chain.ts';
import { R5 } from './r05-the-root-fits-the-data.ts';
import { R6 } from './r06-a-read-gives-what-was-written.ts';
import { R7 } from './r07-one-writer-per-epoch.ts';
import { R8 } from './r08-a-primary-that-hears-of-another-stops.ts';
import { R9 } from './r09-a-role-change-is-whole.ts';
import { R10 } from './r10-a-secondary-is-silent.ts';
import { R11 } from './r11-a-planned-failover-loses-nothing.ts';
import { R12 } from './r12-nobody-promotes-itself.ts';
import { R13 } from './r13-the-loss-is-exact.ts';
import { R14 } from './r14-nothing-is-wiped-unasked.ts';
import { R15 } from './r15-a-synchronous-write-is-on-secondaries.ts';
import { R16 } from './r16-the-set-converges.ts';
import { R17 } from './r17-a-resync-moves-what-differs.ts';
import { R18 } from './r18-a-partial-secondary-is-not-promoted.ts';
import { R19 } from './r19-the-log-is-bounded.ts';
import { R20 } from './r20-a-slow-secondary-holds-nobody-up.ts';
import { R21 } from './r21-a-revocation-sticks.ts';
import { R22 } from './r22-no-secret-in-clear.ts';
import { R23 } from './r23-a-revoked-secondary-is-cut.ts';
import { R24 } from './r24-strangers-get-nothing.ts';
import { R25 } from './r25-audit-comes-first.ts';
import { R26 } from './r26-no-life-is-lengthened.ts';
import { R27 } from './r27-the-unknown-is-not-skipped.ts';
import { R28 } from './r28-who-was-set-back-is-noticed.ts';
import { R29 } from './r29-the-reported-lag-is-true.ts';
import { R30 } from './r30-no-nonce-is-used-twice.ts';
import { R31 } from './r31-nothing-made-outside-is-forgotten.ts';
import { R32 } from './r32-one-node-writes.ts';
import { R33 } from './r33-a-write-lease-leaves-one-writer.ts';
import { R34 } from './r34-no-answer-rests-on-an-unconfirmed-key.ts';
import { R35 } from './r35-the-kept-shares-open-every-cluster.ts';
import { R36 } from './r36-no-term-comes-back.ts';
import { R37 } from './r37-a-cluster-opens-by-its-own-seal.ts';
import { R38 } from './r38-a-standby-is-never-stale.ts';
import { R39 } from './r39-nothing-local-leaves-its-cluster.ts';
import { R40 } from './r40-a-forwarded-write-happens-once.ts';
import { R41 } from './r41-forwarding-gives-no-rights.ts';
import { R42 } from './r42-a-writer-reads-its-own-write.ts';
import { R43 } from './r43-a-secondary-serves-one-position.ts';
import { R44 } from './r44-the-performance-set-converges.ts';
import { R45 } from './r45-one-performance-primary-per-epoch.ts';
import { R46 } from './r46-a-member-stores-one-commit.ts';
import { R47 } from './r47-a-majority-has-the-data.ts';
import { R48 } from './r48-the-members-converge.ts';
import { R49 } from './r49-two-sites-never-both-serve.ts';
import { R50 } from './r50-one-loss-fails-no-request.ts';
import { R51 } from './r51-the-loss-is-bounded.ts';
import { R52 } from './r52-maintenance-causes-no-failover.ts';
import { R53 } from './r53-the-pair-recovers-by-itself.ts';
import { R54 } from './r54-hooks-follow-the-roles.ts';
import { R55 } from './r55-old-keys-open-nothing-later.ts';
import { R56 } from './r56-whoever-may-serve-does.ts';
import { R57 } from './r57-the-last-whole-copy-stays.ts';
import { R58 } from './r58-no-renewal-is-lost.ts';
import { R59 } from './r59-a-rotated-password-is-known.ts';
import { R60 } from './r60-a-revocation-only-moves-forward.ts';
import { R61 } from './r61-a-semi-synchronous-secondary-has-every-write.ts';
import { R62 } from './r62-a-copy-leaves-its-original-alone.ts';
import { R63 } from './r63-a-backup-belongs-to-one-history.ts';

export const INVARIANTS: readonly Invariant[] = [
  R1,
  R2,
  R3,
  R4,
  R5,
  R6,
  R7,
  R8,
  R9,
  R10,
  R11,
  R12,
  R13,
  R14,
  R15,
  R16,
  R17,
  R18,
  R19,
  R20,
  R21,
  R22,
  R23,
  R24,
  R25,
  R26,
  R27,
  R28,
  R29,
  R30,
  R31,
  R32,
  R33,
  R34,
  R35,
  R36,
  R37,
  R38,
  R55,
  R57,
  R59,
  R60,
  R61,
  R62,
  R63,
];

export const SET_INVARIANTS: readonly SetInvariant[] = [R39, R40, R41, R42, R43, R44, R45];

export const RAFT_INVARIANTS: readonly Invariant[] = [R46, R47, R48];

/** The invariants of worlds with a witness. */
export const FAILOVER_INVARIANTS: readonly Invariant[] = [R49, R50, R51, R52, R53, R54, R56, R58];
