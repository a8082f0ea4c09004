/** The state of a user's action: it runs one at a time, and keeps the last error. */
import { useRef, useState } from 'react';
import { whileSending } from '../leaving/guards.ts';

export type Sending = {
  readonly busy: boolean;
  /** What the last attempt threw. */
  readonly failure: unknown;
  /** Runs `act` unless an action is already in progress. True when it succeeded. */
  readonly send: (act: () => Promise<void>) => Promise<boolean>;
  readonly forgetFailure: () => void;
};

export function useSending(): Sending {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<unknown>();
  const underWay = useRef(false);
  return {
    busy,
    failure,
    forgetFailure: () => setFailure(undefined),
    async send(act) {
      if (underWay.current) return false;
      underWay.current = true;
      setBusy(true);
      setFailure(undefined);
      try {
        await whileSending(act);
        return true;
      } catch (error) {
        setFailure(error);
        return false;
      } finally {
        underWay.current = false;
        setBusy(false);
      }
    },
  };
}
