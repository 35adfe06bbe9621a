// The least server around Stripe's client. It talks only to the address that it is given.
const http = require('node:http');
const Stripe = require('stripe');

const [host, port] = process.env.STRIPE_ADDRESS.split(':');
const stripe = Stripe('none', { host, port, protocol: 'http', maxNetworkRetries: 0, telemetry: false });

const server = http.createServer(async (request, response) => {
  try {
    if (request.method === 'POST') await stripe.charges.create({ amount: 700, currency: 'usd' });
  } catch {
    response.statusCode = 502;
  }
  response.end();
});
server.listen(process.argv[2], '127.0.0.1');
