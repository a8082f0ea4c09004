import { type Bytes, EMPTY, fromBase64 } from '../../../base/bytes.ts';

/** A bucket of the identity store as Vault 1.19.0 wrote it, without its first byte. It has one entity, with 100 times "ab" as metadata. */
export const SNAPPY_SAMPLE: Bytes =
  fromBase64(
    '/wYAAHNOYVBwWQCvAADa45YmlgPwaQoRcGFja2VyL2J1Y2tldHMvNjASgAMKJDZjMzU5MDgzLTc3YjUtMzY5NS1jZGUwLTEwZjlmNmUxMmI0MxLXAgojdHlwZS5nb29nbGVhcGlzLmNvbS9pZGVudGl0eS5FbnRpdHkSrwISJDaKUQA8GgNhbm4izgEKAWESyAFhYv4CAP4CAP4CAAkCNCoLCM/az9kGEPK10ygyLg0AAEpGfQEUYgRyb290',
  ) ?? EMPTY;
