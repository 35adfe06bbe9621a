// BullMQ: `web PORT` queues a mail, and `worker` tries twice to send it.
const { Queue, Worker } = require('bullmq');
const { sendMail, serveOrders } = require('./mail');

const [role, port] = process.argv.slice(2);
const connection = { host: '127.0.0.1', port: Number(process.env.QUEUE_PORT) };

if (role === 'web') {
  const queue = new Queue('mail', { connection });
  serveOrders(port, (job) => queue.add('receipt', job, { attempts: 2 }));
} else {
  new Worker('mail', (job) => sendMail(job.data), { connection });
}
