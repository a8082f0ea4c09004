import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { reaches } from '../api/reach.ts';
import { useAcl } from '../api/use-acl.ts';

type Props = {
  readonly href: string;
  /** The API path that its page reads. */
  readonly reads: string;
  readonly className?: string;
  readonly children: ReactNode;
};

/** A link to a listed item. It is plain text for a token that may list the item but not read it. */
export function ItemLink({ href, reads, ...shown }: Props) {
  return reaches(useAcl(), { path: reads, can: 'read' }) ? (
    <Link href={href} {...shown} />
  ) : (
    <span {...shown} />
  );
}
