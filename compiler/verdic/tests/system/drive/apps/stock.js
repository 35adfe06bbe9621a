// Express with compression, and pg. GUARD=true takes an item only if one is left.
const compression = require('compression');
const express = require('express');
const { Pool } = require('pg');

const guard = process.env.GUARD === 'true' ? ' AND n > 0' : '';
const pool = new Pool({ connectionString: process.env.DATABASE_URL });
const app = express().use(compression());

app.get('/items/:item', async ({ params }, response) => {
  const { rows } = await pool.query('SELECT n FROM stock WHERE item = $1', [params.item]);
  // A body under 1 kB would not be compressed.
  response.json({ left: rows[0].n, description: 'A fine hat. '.repeat(100) });
});

app.post('/items/:item/take', async ({ params }, response) => {
  const { rowCount } = await pool.query(`UPDATE stock SET n = n - 1 WHERE item = $1${guard}`, [params.item]);
  response.sendStatus(rowCount ? 204 : 409);
});

app.listen(process.argv[2], '127.0.0.1');
