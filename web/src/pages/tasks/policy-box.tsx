import { CommandBox } from '../../components/copy.tsx';

export function PolicyBox({ label, policy }: { readonly label: string; readonly policy: string }) {
  return (
    <CommandBox
      label={label}
      command={policy}
      secret={false}
      copyLabel="Copy policy"
      copied="Policy copied!"
    />
  );
}
