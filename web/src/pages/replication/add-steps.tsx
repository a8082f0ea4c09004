/** The steps of adding a secondary of either type. */
import type { ReactNode } from 'react';
import { Step } from '../../components/step.tsx';

const TITLES = [
  'Make this cluster a primary',
  'Generate a secondary token',
  'Activate the other cluster',
  'Wait for the initial sync',
] as const;

/** Shows the numbered steps. `current` is the number of the step to do now, and `content` holds each step's content by its number. */
export function AddSteps({
  current,
  content,
}: {
  readonly current: number;
  readonly content: Readonly<Record<number, ReactNode>>;
}) {
  return TITLES.map((title, at) => {
    const number = at + 1;
    const state = number < current ? 'done' : number === current ? 'current' : 'later';
    return (
      <Step key={title} number={number} title={title} state={state}>
        {content[number]}
      </Step>
    );
  });
}
