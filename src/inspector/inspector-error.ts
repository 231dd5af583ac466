/** Why the inspector cannot be served; the message is for the operator. */
export class InspectorError extends Error {
  override readonly name = 'InspectorError';
}
