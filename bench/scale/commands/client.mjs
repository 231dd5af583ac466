/**
 * A program that publishes one site's value through a running leader, and waits for it. Arguments: the
 * client's entry, the directory, and the value.
 */
const [entry, dataDir, value] = process.argv.slice(2);
const { connect } = await import(entry);
const grove = await connect({ dataDir });
const answer = await grove.request('/grove/params/set', { name: 'site-name', value, on: 'site-1' });
const verdict = await grove.wait(answer, { timeoutMs: 60_000 });
await grove.close();
if (!verdict.ok) throw new Error(verdict.reason.message);
console.log(JSON.stringify(answer.value));
