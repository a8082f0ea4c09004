import type { ReactNode } from 'react';
import { useGo } from '../leaving/use-go.ts';
import { ActionRow } from './action-row.tsx';
import { confirmWord } from './confirm-word.ts';
import { ActionButton } from './dialog.tsx';

/** The action row that permanently deletes the page's item, after the user has typed its name. */
export function DeleteAction({
  what,
  name,
  text,
  why,
  act,
  leavesTo,
  children = text,
}: {
  /** Its kind, as on the button. */
  readonly what: string;
  readonly name: string;
  readonly text: string;
  readonly why: string | undefined;
  readonly act: () => Promise<unknown>;
  /** The route to open afterwards. */
  readonly leavesTo?: string;
  /** The consequences of the deletion, if the dialog says more than `text`. */
  readonly children?: ReactNode;
}) {
  const go = useGo();
  const remove = async (): Promise<void> => {
    await act();
    if (leavesTo !== undefined) go(leavesTo);
  };
  return (
    <ActionRow title="Delete" text={text}>
      <ActionButton
        label={`Delete ${what}`}
        danger
        why={why}
        title={`Delete ${name}?`}
        confirm="Delete"
        typed={confirmWord(name)}
        act={remove}
      >
        <p>{children}</p>
      </ActionButton>
    </ActionRow>
  );
}
