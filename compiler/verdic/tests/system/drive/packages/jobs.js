// The least server and worker around pg-boss. Its maintenance and its scheduler stay on.
const http = require('node:http');
const PgBoss = require('pg-boss');

async function main() {
  const boss = new PgBoss(process.env.DATABASE_URL).on('error', console.error);
  await boss.start();
  await boss.createQueue('mail');
  await boss.work('mail', { pollingIntervalSeconds: 0.5 }, async () => {
    await fetch(process.env.MAIL_URL, { method: 'POST' });
  });
  const server = http.createServer(async (request, response) => {
    if (request.method === 'POST') await boss.send('mail');
    response.end();
  });
  server.listen(process.argv[2], '127.0.0.1');
}

main();
