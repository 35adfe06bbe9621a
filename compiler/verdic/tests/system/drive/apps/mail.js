// What the applications around job queues share: an order queues a job, and the job sends a mail.
const express = require('express');

/**
 * @param {string} port
 * @param {(job: object) => Promise<unknown>} enqueue
 */
function serveOrders(port, enqueue) {
  const app = express();
  app.post('/order', async (_, response) => {
    await enqueue({ order: 7 });
    response.sendStatus(202);
  });
  app.listen(port, '127.0.0.1');
}

/** @param {object} job */
async function sendMail(job) {
  const response = await fetch(`${process.env.MAIL}/send`, { method: 'POST', body: JSON.stringify(job) });
  await response.json();
}

module.exports = { sendMail, serveOrders };
