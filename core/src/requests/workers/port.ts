/** One end of the message channel between the main thread and a request worker. The server implements it with a `MessagePort`. */
export interface Port {
  /** Messages are cloned, and arrive in order. It does nothing once the other side has gone. */
  send(message: unknown): void;
  /** Called once. */
  listen(receive: (message: unknown) => void): void;
  /** Runs `task` once the requests that are running now have all finished or are waiting. Calls are batched until then. */
  later(task: () => void): void;
}
