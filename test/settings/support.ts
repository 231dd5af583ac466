/** One connection to a real node, for methods that no command calls and for many requests. */
import { onTestFinished } from 'vitest';
import type { Json } from '../../src/node/protocol/types.ts';
import { connectLocally } from '../processes/support.ts';

/** The function rejects with the node's message, and with the refusal as the cause. */
export async function requestOf({ dataDir }: { readonly dataDir: string }) {
  const client = await connectLocally(dataDir);
  onTestFinished(() => client.dispose());
  return async (method: string, params: { readonly [name: string]: Json }): Promise<Json> => {
    const answer = await client.request(method, params);
    if (!answer.ok) throw new Error(answer.reason.message, { cause: answer.reason });
    return answer.value;
  };
}
