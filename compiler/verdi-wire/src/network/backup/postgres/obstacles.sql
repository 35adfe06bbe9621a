-- What would change or refuse rows that are put back. Each obstacle has a row for each table that it affects.
WITH RECURSIVE descendants (ancestor, descendant) AS (
  SELECT oid, oid FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p') AND relpersistence <> 't'
  UNION SELECT ancestor, inhrelid FROM descendants JOIN pg_inherits ON inhparent = descendant
),
-- The triggers and rules that fire in this session, by their modes. Foreign keys are enforced by such triggers.
active (mode, keyword) AS (
  SELECT 'A'::"char", 'ALWAYS'
  UNION ALL SELECT 'R', 'REPLICA' WHERE current_setting('session_replication_role') = 'replica'
  UNION ALL SELECT 'O', '' WHERE current_setting('session_replication_role') <> 'replica'
),
switches (relation, object, keyword) AS (
  SELECT tgrelid, format('TRIGGER %I', tgname), keyword FROM pg_trigger JOIN active ON mode = tgenabled
  WHERE NOT tgisinternal OR tgconstraint = 0 OR mode <> 'O'
  UNION ALL
  SELECT ev_class, format('RULE %I', rulename), keyword FROM pg_rewrite JOIN active ON mode = ev_enabled
),
constraints AS (
  SELECT c.*, coalesce('DOMAIN ' || t.oid::regtype, conrelid::regclass::text) AS target,
    format('ALTER %s', coalesce('DOMAIN ' || t.oid::regtype, 'TABLE ' || conrelid::regclass)) AS alteration,
    pg_has_role(coalesce(typowner, relowner), 'USAGE')
      AND (confrelid = 0 OR has_table_privilege(confrelid, 'REFERENCES')) AS is_allowed
  FROM pg_constraint c LEFT JOIN pg_type t ON t.oid = contypid LEFT JOIN pg_class r ON r.oid = conrelid
  WHERE c.oid >= 16384 AND coninhcount = 0 AND conparentid = 0
    AND (contype = 'c' OR contype = 'n' AND NOT convalidated OR contype = 'f' AND EXISTS (SELECT FROM active WHERE mode = 'O'))
),
obstacles (relations, is_allowed, is_valid_check, suspend, resume) AS (
  SELECT ARRAY[relation], pg_has_role(relowner, 'USAGE'), false,
    format('ALTER TABLE ONLY %s DISABLE %s;', relation::regclass, object),
    format('ALTER TABLE ONLY %s ENABLE %s %s;', relation::regclass, keyword, object)
  FROM switches JOIN pg_class c ON c.oid = relation
  UNION ALL
  -- A publication refuses to delete rows that it cannot identify.
  SELECT ARRAY[c.oid], true, false, format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL;', c.oid::regclass),
    format('ALTER TABLE ONLY %s REPLICA IDENTITY %s;', c.oid::regclass,
      CASE relreplident WHEN 'n' THEN 'NOTHING' ELSE 'DEFAULT' END)
  FROM pg_class c
  WHERE c.oid >= 16384 AND relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    AND EXISTS (SELECT FROM pg_publication WHERE pubdelete)
    AND (relreplident = 'n' OR relreplident = 'd'
      AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate))
  UNION ALL
  SELECT ARRAY[conrelid, confrelid], is_allowed, contype = 'c' AND convalidated,
    format('%s DROP CONSTRAINT %I;', alteration, conname),
    format('DO %L; COMMENT ON CONSTRAINT %I ON %s IS %L;',
      format('BEGIN EXECUTE %L; EXCEPTION WHEN OTHERS THEN EXECUTE %L; END', addition, addition || ' NOT VALID'),
      conname, target, obj_description(oid, 'pg_constraint'))
  FROM constraints, format('%s ADD CONSTRAINT %I %s', alteration, conname, pg_get_constraintdef(oid)) addition
)
SELECT (pg_identify_object('pg_class'::regclass, descendant, 0)).identity AS affected,
  is_allowed, is_valid_check, suspend, resume
FROM obstacles, unnest(relations) relation JOIN descendants ON ancestor = relation
UNION
SELECT '', is_allowed, is_valid_check, suspend, resume FROM obstacles WHERE relations[1] = 0
ORDER BY suspend
