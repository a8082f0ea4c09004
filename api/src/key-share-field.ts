/** The field `key` of an unseal, and of each operation that needs a quorum of key holders. */
export const KEY_SHARE = {
  type: 'string',
  pasted: true,
  default: '',
  sensitive: true,
  description: 'One key share, hex or base64.',
} as const;
