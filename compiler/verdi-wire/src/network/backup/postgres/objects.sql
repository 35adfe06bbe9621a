-- The objects of the schema, containers first, with the fields of `Object`.
-- Those of PostgreSQL itself have ids below 16384.
WITH objects (rank, catalog, id, part, definition, removal) AS (
  SELECT 1, tableoid, oid, 0, extversion, NULL FROM pg_extension
  UNION ALL SELECT 2, tableoid, oid, 0, '', NULL FROM pg_namespace WHERE nspname !~ '^pg_'
  UNION ALL SELECT CASE WHEN relkind IN ('r', 'p') THEN 3 ELSE 4 END, tableoid, oid, 0,
      concat(pg_get_indexdef(oid), pg_get_viewdef(oid), pg_get_expr(relpartbound, oid), relrowsecurity, relreplident,
        (SELECT (seqstart, seqincrement, seqmin, seqmax, seqcycle) FROM pg_sequence WHERE seqrelid = oid)), NULL
    FROM pg_class WHERE oid >= 16384
  UNION ALL SELECT 5, tableoid, oid, 0, regexp_replace(pg_get_constraintdef(oid), ' NOT VALID$', ''),
      format('ALTER TABLE IF EXISTS %s DROP CONSTRAINT IF EXISTS %I CASCADE', conrelid::regclass, conname)
    FROM pg_constraint WHERE conrelid >= 16384 AND conislocal AND contype NOT IN ('t', 'n')
  UNION ALL SELECT 6, c.tableoid, c.oid, attnum,
      concat(format_type(atttypid, atttypmod), attnotnull, attidentity, pg_get_expr(adbin, adrelid)),
      format('ALTER TABLE IF EXISTS %s DROP COLUMN IF EXISTS %I CASCADE', c.oid::regclass, attname)
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (c.oid, attnum)
    WHERE c.oid >= 16384 AND relkind IN ('r', 'p') AND attnum > 0 AND attislocal AND NOT attisdropped
  UNION ALL SELECT 7, tableoid, oid, 0, concat(pg_get_triggerdef(oid), tgenabled), NULL FROM pg_trigger
  UNION ALL SELECT 7, tableoid, oid, 0, pg_get_ruledef(oid), NULL FROM pg_rewrite WHERE oid >= 16384
  UNION ALL SELECT 7, tableoid, oid, 0, pg_get_expr(polqual, polrelid), NULL FROM pg_policy
  UNION ALL SELECT 7, tableoid, oid, 0,
      CASE WHEN prokind IN ('f', 'p') THEN pg_get_functiondef(oid) ELSE prosrc END, NULL
    FROM pg_proc WHERE oid >= 16384
  UNION ALL SELECT 7, tableoid, oid, 0,
      ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)::text, NULL
    FROM pg_type t WHERE oid >= 16384
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_cast
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_collation
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_event_trigger
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_operator
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_publication
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_ts_config
  UNION ALL SELECT 7, tableoid, oid, 0, '', NULL FROM pg_ts_dict
)
SELECT type || ' ' || identity, definition, coalesce(removal, format('DROP %s IF EXISTS %s CASCADE', type, identity)),
  coalesce(
    (SELECT min(relname) FROM pg_depend JOIN pg_class c ON (refclassid, refobjid) = (c.tableoid, c.oid)
      WHERE (classid, objid) = (catalog, id) AND deptype = 'a' AND part = 0),
    (SELECT relname FROM pg_class WHERE (tableoid, oid) = (catalog, id)),
    name,
    split_part(identity, '(', 1)),
  type,
  coalesce((SELECT attname::text FROM pg_attribute WHERE (attrelid, attnum) = (id, part) AND part > 0),
    (SELECT conname FROM pg_constraint WHERE (tableoid, oid) = (catalog, id)),
    split_part(split_part(identity, '(', 1), ' on ', 1)),
  CASE
    WHEN type IN ('function', 'procedure') THEN definition
    WHEN type = 'trigger' THEN (
      SELECT format('DROP TRIGGER IF EXISTS %I ON %s; %s', tgname, tgrelid::regclass, pg_get_triggerdef(oid))
        || CASE tgenabled WHEN 'O' THEN '' ELSE format('; ALTER TABLE %s %s TRIGGER %I', tgrelid::regclass,
          CASE tgenabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' ELSE 'ENABLE REPLICA' END, tgname) END
      FROM pg_trigger WHERE oid = id)
  END
FROM objects, pg_identify_object(catalog, id, part)
WHERE (id >= 16384 OR catalog = 'pg_namespace'::regclass) AND identity !~ '\mpg_(toast|temp)[a-z_0-9]*\.'
  -- A part of another object comes and goes with that.
  AND NOT EXISTS (SELECT FROM pg_depend
    WHERE (classid, objid, objsubid) = (catalog, id, 0) AND deptype IN ('i', 'e', 'P'))
ORDER BY rank, id, part
