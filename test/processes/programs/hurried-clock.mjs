/** Preloaded into a daemon: each SIGWINCH lets ten seconds pass on both of its clocks, which is too little to look like a sleep of the machine. */
let aheadMs = 0;
const [monotonic, wall] = [performance.now.bind(performance), Date.now];
performance.now = () => monotonic() + aheadMs;
Date.now = () => wall() + aheadMs;
process.on('SIGWINCH', () => {
  aheadMs += 10_000;
});
