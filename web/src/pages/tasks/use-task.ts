/**
 * The state of a guided task: what is typed, what its plan would change, and how far the plan has run. A survey checks which of
 * the plan's items already exist on the server.
 */
import { useEffect, useState } from 'react';
import { useDraft } from '../../leaving/use-draft.ts';
import type { ValidationErrors, Values } from './input.ts';
import { type Action, type Effect, effectOf, type Plan, type Survey, survey } from './plan.ts';

export type TaskSetup<V extends Values, Result> = {
  /** Returns all values: those that the user typed, and proposals for the rest, which may be derived from the typed ones. */
  readonly propose: (typed: Partial<V>) => V;
  readonly check: (values: V) => ValidationErrors<V>;
  readonly plan: (values: V) => Plan<Result>;
};

export type PlanLine = {
  readonly action: Action;
  /** Undefined until the plan is surveyed. */
  readonly state: Effect | 'unreadable' | 'running' | 'done' | 'failed' | undefined;
};

export type TaskState<V extends Values, Result> = {
  readonly values: V;
  readonly field: (name: keyof V & string) => {
    readonly value: string;
    readonly onChange: (value: string) => void;
    readonly error: string | undefined;
  };
  readonly lines: readonly PlanLine[];
  /** The actions that would replace an existing item. `isAgreed` holds only if the user agreed to exactly these. */
  readonly replaced: readonly Action[];
  readonly isAgreed: boolean;
  readonly agree: (isAgreed: boolean) => void;
  /** The number of submit attempts that failed validation. */
  readonly refusals: number;
  readonly run: () => Promise<void>;
  readonly outcome: { readonly values: V; readonly result: Result } | undefined;
};

/** The pause in typing after which the plan is surveyed. */
const SURVEY_DELAY_MS = 400;

/** Fields whose whitespace counts. */
const UNTRIMMED = 'password';

export function useTask<V extends Values, Result>(setup: TaskSetup<V, Result>): TaskState<V, Result> {
  const valuesOf = (given: Partial<V>): V => {
    const trimmed = Object.entries(given).map(([name, text]) => [
      name,
      name === UNTRIMMED ? text : text.trim(),
    ]);
    return setup.propose(Object.fromEntries(trimmed));
  };
  const typed = useDraft<Partial<V>>(
    'task',
    {},
    (now, before) => JSON.stringify(valuesOf(now)) === JSON.stringify(valuesOf(before)),
  );
  const values = valuesOf(typed.value);
  const validationErrors = setup.check(values);
  const isValid = Object.values(validationErrors).every((fault) => fault === undefined);
  const plan = setup.plan(values);
  const [refusals, setRefusals] = useState(0);
  const [found, setFound] = useState<Survey>(new Map());
  // The actions that this task has already run, as they were then. The values may have changed since.
  const [completed, setCompleted] = useState<ReadonlyMap<string, Action>>(new Map());
  const [current, setCurrent] = useState<{ readonly path: string; readonly state: 'running' | 'failed' }>();
  const [agreed, setAgreed] = useState('');
  const [outcome, setOutcome] = useState<TaskState<V, Result>['outcome']>();

  const surveyed = isValid && current?.state !== 'running' && outcome === undefined ? pathsOf(plan) : '';
  // biome-ignore lint/correctness/useExhaustiveDependencies: the paths stand for the plan
  useEffect(() => {
    if (surveyed === '') return;
    let isWanted = true;
    // This survey is only for display. The one just before the run decides, and reports its failure.
    const refreshSurvey = () =>
      survey(plan).then(
        (now) => isWanted && setFound(now),
        () => isWanted && setFound(new Map()),
      );
    const timer = setTimeout(refreshSurvey, SURVEY_DELAY_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [surveyed]);

  const effectIn = (known: Survey, action: Action): Effect | undefined => {
    const presence = known.get(action.path);
    return presence && effectOf(action, presence, completed.has(action.path));
  };
  const replacedIn = (known: Survey) => plan.filter((action) => effectIn(known, action) === 'replace');
  const stateOf = (action: Action): PlanLine['state'] => {
    if (current?.path === action.path) return current.state;
    if (completed.has(action.path)) return 'done';
    return found.get(action.path) === 'unknown' ? 'unreadable' : effectIn(found, action);
  };

  async function run(): Promise<void> {
    if (!isValid) {
      setRefusals((count) => count + 1);
      throw new Error('Please correct the marked fields.');
    }
    const now = await survey(plan);
    setFound(now);
    const replaced = pathsOf(replacedIn(now));
    if (replaced !== '' && replaced !== agreed)
      throw new Error('Nothing was changed. Choose other names, or agree to replace what exists.');
    let last: unknown;
    for (const action of plan.filter((each) => effectIn(now, each) !== 'keep')) {
      const { path } = action;
      setCurrent({ path, state: 'running' });
      last = await action.run().catch((error: unknown) => {
        setCurrent({ path, state: 'failed' });
        throw error;
      });
      setCompleted((before) => new Map(before).set(path, action));
      // An item that has been replaced needs no second agreement on a retry.
      setAgreed((before) =>
        pathsOf(plan.filter((each) => each !== action && before.split('\n').includes(each.path))),
      );
    }
    setCurrent(undefined);
    typed.saved();
    // The last action of a plan has no `existing`, so it has run.
    setOutcome({ values, result: last as Result });
  }

  const replaced = replacedIn(found);
  return {
    values,
    field: (name) => ({
      value: typed.value[name] ?? values[name] ?? '',
      onChange: (value) => typed.set((before) => ({ ...before, [name]: value })),
      error: refusals > 0 ? validationErrors[name] : undefined,
    }),
    lines: plan.map((action) => ({ action: completed.get(action.path) ?? action, state: stateOf(action) })),
    replaced,
    isAgreed: agreed === pathsOf(replaced),
    agree: (isAgreed) => setAgreed(isAgreed ? pathsOf(replaced) : ''),
    refusals,
    run,
    outcome,
  };
}

function pathsOf(actions: readonly Action[]): string {
  return actions.map(({ path }) => path).join('\n');
}
