import type { ReactNode } from 'react';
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
  children = text,
}: {
  /** Its kind, as on the button. */
  readonly what: string;
  readonly name: string;
  readonly text: string;
  readonly why: string | undefined;
  readonly act: () => Promise<void>;
  /** The consequences of the deletion, if the dialog says more than `text`. */
  readonly children?: ReactNode;
}) {
  return (
    <ActionRow title="Delete" text={text}>
      <ActionButton
        label={`Delete ${what}`}
        danger
        why={why}
        title={`Delete ${name}?`}
        confirm="Delete"
        typed={confirmWord(name)}
        act={act}
      >
        <p>{children}</p>
      </ActionButton>
    </ActionRow>
  );
}
