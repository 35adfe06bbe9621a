// Pays 10 into a wallet, through the driver that the variant names.
const http = require('node:http');

const url = process.env.DATABASE_URL;
const insert = 'INSERT INTO wallets (name, balance) VALUES ($1, $2) ON CONFLICT (name) DO ';

async function runStatements(run) {
  await run(insert + 'NOTHING', ['wallet', 0]);
  const [row] = await run('SELECT balance FROM wallets WHERE name = $1 FOR UPDATE', ['wallet']);
  await run(insert + 'UPDATE SET balance = excluded.balance', ['wallet', row.balance + 10]);
}

async function withPg() {
  const { Pool } = await import('pg');
  const pool = new Pool({ connectionString: url });
  return async () => {
    const client = await pool.connect();
    await client.query('BEGIN');
    await runStatements(async (sql, values) => (await client.query(sql, values)).rows);
    await client.query('COMMIT');
    client.release();
  };
}

async function withPostgres() {
  const { default: postgres } = await import('postgres');
  const pool = postgres(url);
  return () => pool.begin((t) => runStatements((sql, values) => t.unsafe(sql, values, { prepare: true })));
}

async function main() {
  const deposit = await { pg: withPg, postgres: withPostgres }[process.env.VARIANT]();
  const server = http.createServer(async (request, response) => {
    if (request.method === 'POST') await deposit();
    response.end();
  });
  server.listen(process.argv[2], '127.0.0.1');
}

main();
