/** Bugs in what a node remembers of its mount tables. */
import type { Mutant } from '../src/mutants/mutant.ts';

export const MOUNT_MUTANTS: readonly Mutant[] = [
  {
    name: 'an-order-outlives-its-list',
    file: 'model/mounts/stored-table.ts',
    find: 'bytes: bytes.length, sorted: new Map() }',
    // Lists of as many mounts pass for the same list.
    replace: 'bytes: bytes.length, sorted: (parseForm[mounts[0].uuid + mounts.length] ??= new Map()) }',
    breaks: 'requests are routed by a stale sorted mount list',
    profile: 'tenants',
  },
  {
    name: 'a-list-is-known-by-its-length',
    file: 'model/mounts/stored-table.ts',
    find: 'withMountAppended(list, JSON.parse(row), bytes.length)',
    replace:
      '(parseForm[mounts[0].uuid + bytes.length] ??= withMountAppended(list, JSON.parse(row), bytes.length))',
    breaks: 'a cached mount list is mistaken for a later one of the same length',
    profile: 'tenants',
  },
  {
    name: 'a-page-outlives-its-entry',
    file: 'model/mounts/page-tree.ts',
    find: 'return JSON.parse(text(bytes));',
    replace: 'return (parsePage[bytes.length + text(bytes).slice(0, 300)] ??= JSON.parse(text(bytes)));',
    breaks: 'requests are routed by a stale mount table page with the same prefix and length',
    profile: 'paged-mounts',
  },
  {
    name: 'a-hint-is-believed',
    file: 'model/mounts/stored-table.ts',
    find: 'mountIfCovering(path, await tree.floorIn(hint, key))',
    // Changes of the table ask for the mount's own path, and go on working.
    replace: 'hint.path === path ? undefined : hint',
    also: [
      {
        file: 'model/mounts/stored-table.ts',
        find: 'set(slotOf(mount), leaf)',
        replace: 'set(slotOf(mount), mount)',
      },
    ],
    breaks: 'requests are routed to a cached mount without checking its leaf page',
    profile: 'paged-mounts',
  },
];
