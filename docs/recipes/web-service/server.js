// Replace this with your own program. Let its health path fail when it cannot do its work, as without its database.
require('node:http')
  .createServer((request, response) => response.end('Hello from web-service\n'))
  .listen(process.env.PORT, '127.0.0.1');
