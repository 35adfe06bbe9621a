// The least server around express-rate-limit, rate-limit-redis and ioredis.
const express = require('express');
const { rateLimit } = require('express-rate-limit');
const Redis = require('ioredis');
const { RedisStore } = require('rate-limit-redis');

const redis = new Redis(process.env.REDIS_URL).on('error', console.error);
const store = new RedisStore({ sendCommand: (...words) => redis.call(...words) });
const limit = rateLimit({ windowMs: 3600e3, limit: 1, store });

express()
  .post('/hit', limit, (_, response) => response.end())
  .listen(process.argv[2], '127.0.0.1');
