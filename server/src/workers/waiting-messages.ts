/** Reads a port without waiting for the event loop. */
import { type BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';

/** The messages that other threads have posted, and that no listener has received yet. */
export function* waitingMessages<Message>(source: MessagePort | BroadcastChannel): Generator<Message> {
  // Node takes a BroadcastChannel too; its type declarations do not say so.
  const port = source as MessagePort;
  for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) yield next.message;
}
