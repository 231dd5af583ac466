/** The protocol name (ALPN) with which a client selects the operator interface when it connects to a node. */
export const operatorAlpn = 'bes.seedling/1';
