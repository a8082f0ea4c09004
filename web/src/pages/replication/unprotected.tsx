/** Said at the top of a primary's pages while no other cluster could take over from it. */
import type { DrStatus } from '../../cluster/facts.ts';
import { useThisCluster } from '../../cluster/use-cluster.ts';
import { Notice } from '../../components/page.tsx';
import { unprotectedWords } from './unprotected-words.ts';

export function Unprotected({ dr }: { readonly dr: DrStatus }) {
  const here = useThisCluster().label;
  const words = unprotectedWords(dr, here);
  if (words === undefined) return null;
  return (
    <Notice tone={words.tone} title={words.title}>
      <p>{words.text}</p>
    </Notice>
  );
}
