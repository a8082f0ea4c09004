/**
 * An index of the namespaces and mounts of a Vault or OpenBao snapshot, for the entries (items) that are being converted. Each
 * lookup is a named input, so that a change of one mount reconverts only the items that looked it up.
 */

import { assert } from '../../base/assert.ts';
import { toBase64, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { foldersAbove } from '../../base/folders.ts';
import { type Namespace, namespaceId } from '../../base/namespace.ts';
import type { Steps } from '../../base/pace.ts';
import { type MountEntry, pathInNamespace } from '../../model/mounts/mount.ts';
import type { SourceMount, SourceNamespace } from '../contract/converter.ts';
import type { Inputs } from './inputs.ts';

const NAMESPACES = 'namespaces/';

export class TablesIndex {
  readonly #namespaces = new Map<string, SourceNamespace>();
  readonly #mounts = new Map<string, SourceMount>();
  readonly #byAccessor = new Map<string, MountEntry>();

  constructor(namespaces: readonly SourceNamespace[]) {
    for (const one of namespaces) {
      this.#namespaces.set(namespaceId(one.namespace), one);
      for (const mount of one.mounts) {
        this.#mounts.set(nameOf(mount), mount);
        if (mount.converter !== undefined)
          this.#byAccessor.set(accessorName(one.namespace, mount.entry.accessor), mount.entry);
      }
    }
  }

  /** Returns the fingerprint of each input, by name. */
  *fingerprints(crypto: Crypto): Steps<ReadonlyMap<string, string>> {
    const all = new Map<string, string>();
    for (const [id, { namespace, prefix }] of this.#namespaces)
      all.set(NAMESPACES + id, JSON.stringify([namespace, prefix]));
    for (const [name, mount] of this.#mounts) {
      const facts = JSON.stringify({ ...mount, converter: mount.converter !== undefined });
      all.set(name, toBase64(crypto.sha256(utf8(facts))));
      yield;
    }
    for (const [name, { local }] of this.#byAccessor) all.set(name, String(local));
    return all;
  }

  /** Records `mount` as an input, and returns the source prefix of its namespace. */
  enter(mount: SourceMount, inputs: Inputs | undefined): string {
    inputs?.add('tables', nameOf(mount));
    const id = namespaceId(mount.entry.namespace);
    inputs?.add('tables', NAMESPACES + id);
    const home = this.#namespaces.get(id);
    assert(home !== undefined, 'a mount is in a converted namespace');
    return home.prefix;
  }

  mountOf(
    namespace: Namespace | undefined,
    path: string,
    inputs: Inputs | undefined,
  ): SourceMount | undefined {
    for (const folder of foldersAbove(`${path}/`).slice(1)) {
      const name = mountsOf(namespace) + folder.slice(0, -1);
      inputs?.add('tables', name);
      if (this.#mounts.has(name)) return this.#mounts.get(name);
    }
    return undefined;
  }

  mountOfAlias(
    namespace: Namespace | undefined,
    accessor: string,
    inputs: Inputs | undefined,
  ): Pick<MountEntry, 'local'> | undefined {
    const name = accessorName(namespace, accessor);
    inputs?.add('tables', name);
    return this.#byAccessor.get(name);
  }

  namespaceOf(id: string, inputs: Inputs | undefined): SourceNamespace | undefined {
    inputs?.add('tables', NAMESPACES + id);
    const found = this.#namespaces.get(id);
    return found && watched(found, inputs);
  }

  namespaces(inputs: Inputs | undefined): readonly SourceNamespace[] {
    inputs?.add('tables', NAMESPACES);
    return [...this.#namespaces.values()].map((one) => watched(one, inputs));
  }
}

/** Wraps a namespace so that reading its `mounts` is recorded as an input. */
function watched(one: SourceNamespace, inputs: Inputs | undefined): SourceNamespace {
  if (inputs === undefined) return one;
  return {
    ...one,
    get mounts() {
      inputs.add('tables', mountsOf(one.namespace));
      return one.mounts;
    },
  };
}

function mountsOf(namespace: Namespace | undefined): string {
  return `mounts/${namespaceId(namespace)}/`;
}

function accessorName(namespace: Namespace | undefined, accessor: string): string {
  return `accessors/${namespaceId(namespace)}/${accessor}`;
}

function nameOf({ entry }: SourceMount): string {
  return mountsOf(entry.namespace) + pathInNamespace(entry).slice(0, -1);
}
