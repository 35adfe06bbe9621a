-- Data that is hard to put back, and a function that changes all of it.
CREATE SCHEMA "o'dd %s";
CREATE TABLE "o'dd %s"."Ta""ble; é" (
  id int GENERATED ALWAYS AS IDENTITY (CACHE 5), gone int, "a, b" float8, bytes bytea, note text,
  twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE "o'dd %s"."Ta""ble; é" DROP gone;
INSERT INTO "o'dd %s"."Ta""ble; é" ("a, b", bytes, note)
  VALUES (0.1::float8 + 0.2, '\x00ff', E'é\n\\.\t'), ('-0', '', NULL);
CREATE SEQUENCE uncalled;
SELECT setval('uncalled', 40, false);

CREATE TABLE owners (id int PRIMARY KEY, note text);
INSERT INTO owners SELECT n, repeat('x', n % 200) FROM generate_series(1000, 1, -1) n;
ALTER TABLE owners ADD CHECK (id > 1) NOT VALID, ENABLE ROW LEVEL SECURITY;
CREATE TABLE pets (owner int REFERENCES owners ON DELETE CASCADE) PARTITION BY LIST (owner);
CREATE TABLE first_pets PARTITION OF pets FOR VALUES IN (500);
CREATE TABLE other_pets PARTITION OF pets DEFAULT;
INSERT INTO pets VALUES (500), (3), (3);

CREATE DOMAIN code AS int CHECK (VALUE > 0);
CREATE TABLE tags (id code PRIMARY KEY DEFERRABLE, owner int REFERENCES owners);
CREATE TABLE links (id int PRIMARY KEY, next int CONSTRAINT "a link" REFERENCES links ON DELETE RESTRICT);
COMMENT ON CONSTRAINT "a link" ON links IS 'it''s a ring';
INSERT INTO tags VALUES (1, 2);
INSERT INTO links VALUES (1, 2), (2, 1);

CREATE TABLE parent ();
CREATE TABLE child (n int) INHERITS (parent);
INSERT INTO parent DEFAULT VALUES;
INSERT INTO child VALUES (1);

CREATE TABLE audit (id serial);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN INSERT INTO audit DEFAULT VALUES; RETURN NULL; END';
CREATE TRIGGER noted AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON counter EXECUTE FUNCTION note();
ALTER TABLE counter ENABLE ALWAYS TRIGGER noted;
CREATE TRIGGER linked AFTER INSERT OR DELETE OR TRUNCATE ON links EXECUTE FUNCTION note();
CREATE RULE kept AS ON DELETE TO counter DO INSTEAD NOTHING;
ALTER TABLE counter ENABLE ALWAYS RULE kept;

CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM owners WITH NO DATA;
SELECT lo_from_bytea(70001, '\x00ff'), lo_from_bytea(70002, 'b');

CREATE FUNCTION change_all() RETURNS void LANGUAGE sql AS $$
  SELECT pg_advisory_xact_lock(1);
  INSERT INTO "o'dd %s"."Ta""ble; é" (note) VALUES (nextval('uncalled'));
  DELETE FROM owners WHERE id IN (1, 500);
  UPDATE owners SET note = 'new' WHERE id = 900;
  DELETE FROM parent;
  UPDATE tags SET id = id + 1;
  UPDATE links SET next = id;
  REFRESH MATERIALIZED VIEW counted;
  SELECT lo_put(70001, 1, 'longer'), lo_create(0);
  SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid = 70002;
$$;
