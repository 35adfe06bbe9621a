// graphile-worker: `web PORT` queues a mail, and `worker` sends it.
const { makeWorkerUtils, run } = require('graphile-worker');
const { sendMail, serveOrders } = require('./mail');

const [role, port] = process.argv.slice(2);
const connectionString = process.env.DATABASE_URL;

if (role === 'web') {
  makeWorkerUtils({ connectionString }).then((utils) =>
    serveOrders(port, (job) => utils.addJob('mail', job)),
  );
} else {
  run({ connectionString, concurrency: 1, taskList: { mail: sendMail }, pollInterval: 200 });
}
