/** Converts a part of a trie to the form in which two clusters compare it. */
import { toHex } from '../../../base/bytes.ts';
import type { TrieNode } from '../ledger.ts';
import type { ReplicatedClass } from './classes.ts';
import type { TrieView } from './trie.ts';

export function trieNode(keyClass: ReplicatedClass, path: string, view: TrieView): TrieNode {
  const { count, children, entries } = view;
  const node = { class: keyClass, path, hash: toHex(view.hash), count };
  if (entries === undefined) {
    return {
      ...node,
      children: children.map((child) => ({
        path: path + child.digit.toString(16),
        hash: toHex(child.hash),
        count: child.count,
      })),
    };
  }
  const leaf: { key: string; value: string }[] = [];
  for (let at = 0; at < entries.length; at += 64) {
    leaf.push({
      key: toHex(entries.subarray(at, at + 32)),
      value: toHex(entries.subarray(at + 32, at + 64)),
    });
  }
  return { ...node, leaf };
}
