/** The decrypted storage of Vault or OpenBao. Values are as the barrier holds them: some are still compressed. */
import type { Bytes } from '../../base/bytes.ts';

export interface SourceStorage {
  get(key: string): Promise<Bytes | undefined>;
  /** Sorted names directly below `folder`, which is '' or ends with a slash. A subfolder has a trailing slash. */
  list(folder: string): Promise<readonly string[]>;
}

/** An entry cannot be converted without loss. The message is shown to the operator, so it holds no stored value. */
export class Unconvertible extends Error {}

/** Thrown by the value of a scanned entry that the source itself cannot read. For `get`, it is absent. */
export class Unreachable extends Unconvertible {}
