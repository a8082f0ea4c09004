/** Transfer of the root key, encrypted to the secondary's package key. */

import type { Bytes } from '../../../base/bytes.ts';
import type { FrameReader, FrameWriter } from './wire.ts';

export type BootstrapRequest = {
  readonly kind: 'bootstrap-request';
  /** X25519, 32 bytes. The primary accepts only the key that is bound to this secondary. */
  readonly publicKey: Bytes;
};

export type BootstrapPackage = {
  readonly kind: 'bootstrap-package';
  /** The root key in a box of `enroll/sealed-box.ts`. */
  readonly sealed: Bytes;
  /** The recovery keys cannot open the data. An earlier release, which would ignore this, is refused at its hello. */
  readonly strict?: boolean;
};

export function writeBootstrapRequest(to: FrameWriter, frame: BootstrapRequest): void {
  to.bytes(frame.publicKey);
}

export function readBootstrapRequest(from: FrameReader): BootstrapRequest {
  return { kind: 'bootstrap-request', publicKey: from.bytes() };
}

export function writeBootstrapPackage(to: FrameWriter, frame: BootstrapPackage): void {
  to.bytes(frame.sealed).flag(frame.strict === true);
}

export function readBootstrapPackage(from: FrameReader): BootstrapPackage {
  return {
    kind: 'bootstrap-package',
    sealed: from.bytes(),
    ...(from.more && from.flag() && { strict: true }),
  };
}
