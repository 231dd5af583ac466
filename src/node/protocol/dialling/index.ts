/** The rules of dialling: the address book, addresses from peers, back-off, and which peers to dial next. */

export * from './back-off.ts';
export * from './book.ts';
export * from './choose-peers.ts';
export * from './dial-limits.ts';
export * from './find-hubs.ts';
export * from './judge-hints.ts';
export * from './needed-links.ts';
export * from './plan-round.ts';
export * from './ways-in.ts';
export * from './worth-dialling.ts';
