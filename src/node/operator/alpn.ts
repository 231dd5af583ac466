/** The name under which clients ask a node's endpoint for the operator interface. */
export const operatorAlpn = 'bes.seedling/1';
