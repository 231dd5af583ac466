/** The page for a browser without a session: plain HTML that explains how to sign in. */
export const signInPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>Grove: this page needs its token</title>
<h1>This page needs its token</h1>
<p>Open the whole address that <code>seedling-ctl page</code> printed.
For a node that was started with --inspect, <code>seedling-ctl inspect</code> prints the address on that node's machine.</p>
<p>The address opens a session in this browser, which lasts a day and is renewed while it is used.</p>
</html>
`;
