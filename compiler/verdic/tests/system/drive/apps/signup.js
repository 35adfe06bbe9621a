// Express and Sequelize. `signup.js PORT` serves, and `signup.js migrate` makes the table.
// UNIQUE=true gives the address a unique index.
const express = require('express');
const { DataTypes, Sequelize } = require('sequelize');

const unique = process.env.UNIQUE === 'true';
const db = new Sequelize(process.env.DATABASE_URL, { logging: false });
const User = db.define('user', { email: { type: DataTypes.STRING, unique }, device: DataTypes.INTEGER });

const app = express().use(express.json());
app.post('/signup', async (request, response) => {
  const { email, device } = request.body;
  const [user, created] = await User.findOrCreate({ where: { email }, defaults: { device } });
  response.status(created ? 201 : 200).json(user);
});

if (process.argv[2] === 'migrate') {
  db.sync({ force: true }).then(() => db.close());
} else {
  app.listen(process.argv[2], '127.0.0.1');
}
