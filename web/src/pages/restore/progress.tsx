/** Shows the progress of restoring a Vault or OpenBao snapshot. */
import type { RestoreProgress } from '@holdfast/api/conversion-status';
import { Progress } from '../../components/page.tsx';

export function ConversionProgress({ progress: { state, percent } }: { readonly progress: RestoreProgress }) {
  if (state === 'installing')
    return <Progress label="Installing the converted data" done={0} total={0} text="" />;
  return <Progress label="Converting the snapshot" done={percent} total={100} text={`${percent} %`} />;
}

/** Formats the server's progress message as a sentence. */
export function sentenceOf({ message }: RestoreProgress): string {
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}.`;
}
