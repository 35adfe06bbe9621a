"""Sends values and statements whose lines need decoding."""

import datetime
import os

import psycopg

import resp
from web import VARIANT, Message, serve

TYPES = """
CREATE TYPE mood AS ENUM ('sad', 'so so');
CREATE DOMAIN price AS numeric;
CREATE DOMAIN day AS date;
CREATE TYPE entry AS (m mood, n int, p price);
CREATE TYPE letters AS RANGE (subtype = text);
SET TimeZone = UTC
"""

# Their texts all differ, as `{#n}` requires.
VALUES = r"""
'2000-01-02'::date
'{1999-12-31,2400-02-29,0001-12-31 BC,4713-01-01 BC,5874897-12-31,infinity,-infinity}'::date[]
'{00:00,10:20:30.04,23:59:59.999999,24:00}'::time[]
'{10:00+00,10:00-08,10:00+05:30,10:00-00:00:01}'::timetz[]
'{1999-12-31 23:59:59.5,0044-03-15 12:00 BC,294276-12-31,infinity,-infinity}'::timestamp[]
'{2024-06-01 12:00+02,0044-03-15 12:00 BC,infinity}'::timestamptz[]
'{0,1 day,-1 day,13 mons,-14 mons 3 days -0.5 s,-1 day 100 h,-1 mon 1 day 1 s}'::interval[]
'{0,0.00,-12345.670,1e20,1e-20,NaN,Infinity,-Infinity}'::numeric[]
'{0,-0,0.1,123456,1234567,1e-4,1e-5,NaN,Infinity,-Infinity}'::float4[]
'{0.1,123456789012345,1e15,-1.5e300,5e-324}'::float8[]
ROW(true, -1::int2, -2, -3::int8, 4294967295::oid, '5'::xid, '6'::xid8, '(7,8)'::tid, '9/A'::pg_lsn)
'0b7e5f1a-93c2-4d6e-8f00-123456789abc'::uuid
ROW('{"a":1}'::json, '{"a":[null]}'::jsonb, '$.a'::jsonpath, point(1, 0.5))
'{abc,"","\\x00ff"}'::bytea[]
ROW('192.0.2.1'::inet, '192.0.2.1/24'::inet, '2001:db8::1'::inet, '192.0.2.1'::cidr, '08002b010203'::macaddr)
ROW(B'101', B'000011111'::varbit, B''::varbit)
ARRAY['', 'null', NULL, 'a b', 'a,b', '{', '(', '"', '\', 'it''s', E'\x01', 'é']
'{{{1,2},{3,NULL}},{{5,6},{7,8}}}'::int[]
'[0:1][1:1]={{1},{2}}'::int[]
'{}'::int[]
ROW(int4range(1, 5), int8range(NULL, 5), numrange(1.5, 2, '(]'), 'empty'::daterange)
ROW(tsrange('2000-01-01', 'infinity'), tstzrange('2000-01-01', NULL))
'{[2000-01-01,2000-02-01),[2001-01-01,)}'::datemultirange
ARRAY[ROW(NULL::int, ''::text, ROW('a"\'::text, ARRAY[1, 2]))]
'so so'::mood
'{sad,so so}'::mood[]
'2000-01-03'::day
'{0.5,-7}'::price[]
'(sad,3,1.50)'::entry
'[a,b)'::letters
""".strip().splitlines()

SCRIPT = f"""--[[ Counts a hit. ]]
-- The count is the answer.
local n = redis.call('incr', KEYS[1])
{"n = n + 0 " * 200}
return n
"""


def formats(_: Message) -> tuple[int, str]:
    """Reads each value in binary, beside the server's text for it."""
    with psycopg.connect(os.environ["DB"]) as db:
        db.execute(TYPES)
        for value in ["1::money"] if VARIANT == "money" else VALUES:
            db.execute(f"SELECT v, concat(v) AS text FROM (SELECT {value} AS v) AS one", binary=True)
        db.rollback()
    return 200, ""


def statements(_: Message) -> tuple[int, str]:
    with psycopg.connect(os.environ["DB"]) as db:
        db.execute("SELECT %b AS day", [datetime.date(2000, 1, 2)])
        db.execute("SELECT n-1, n-%s FROM abs(1+2) AS n", [-2])
        for n in range(13):
            db.execute(f"SAVEPOINT s_x{n}")
        db.execute("SELECT pg_advisory_xact_lock(1)")
    return 200, ""


def get(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    if VARIANT == "script":
        redis.call("EVAL", SCRIPT, "1", "hits")
    redis.call("GET", "k")
    return 200, ""


serve({"/formats": formats, "/statements": statements, "/get": get})
