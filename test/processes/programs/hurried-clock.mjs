/** Preloaded into a daemon: each SIGWINCH lets six minutes pass on both of its clocks. */
let aheadMs = 0;
const [monotonic, wall] = [performance.now.bind(performance), Date.now];
performance.now = () => monotonic() + aheadMs;
Date.now = () => wall() + aheadMs;
process.on('SIGWINCH', () => {
  aheadMs += 360_000;
});
