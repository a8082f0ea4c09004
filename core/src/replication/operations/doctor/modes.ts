/** The doctor's expectations of the primary, for each kind of replication. */

import { ALPN_DR, PROTOCOL_VERSION as DR_PROTOCOL } from '../../dr/protocol/frames.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { PROTOCOL_VERSION as PERFORMANCE_PROTOCOL } from '../../performance/protocol/frames.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';

type Expected = { readonly label: string; readonly alpn: string; readonly protocolVersion: number };

export const MODES: Readonly<Record<ReplicationKind, Expected>> = {
  dr: { label: 'DR', alpn: ALPN_DR, protocolVersion: DR_PROTOCOL },
  performance: { label: 'performance', alpn: PERFORMANCE_ALPN, protocolVersion: PERFORMANCE_PROTOCOL },
};
