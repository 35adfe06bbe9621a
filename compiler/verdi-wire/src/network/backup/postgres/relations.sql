-- Everything that holds data, with the fields of `Relation`.
WITH relations AS (
  SELECT c.*, format('%I.%I', nspname, relname) AS name,
    has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND CASE relkind
      WHEN 'r' THEN has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'DELETE')
      WHEN 'S' THEN has_sequence_privilege(c.oid, 'UPDATE')
      ELSE pg_has_role(relowner, 'USAGE')
    END AS is_writable
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE c.oid >= 16384 AND relkind IN ('r', 'S', 'm') AND relpersistence <> 't'
)
SELECT name, is_writable,
  (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
    WHERE attrelid = r.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''),
  CASE
    WHEN relkind = 'S' THEN format('SELECT (last_value, is_called)::text FROM %s', name)
    -- A column that is dropped and added again changes no row, but `relnatts`.
    WHEN relispopulated
      THEN format('SELECT (%s, count(*), sum(xmin::text::int8))::text FROM ONLY %s', relnatts, name)
    ELSE $$SELECT ''$$
  END,
  CASE relkind
    -- `RESTART` makes other sessions forget the values that they have cached.
    WHEN 'S' THEN format($$SELECT format('%%sSELECT setval(%%L, %%s, %%L);', %L, %L, last_value, is_called) FROM %2$s$$,
      (SELECT format('ALTER SEQUENCE %s RESTART; ', name) FROM pg_sequence
        WHERE seqrelid = r.oid AND seqcache > 1 AND pg_has_role(relowner, 'USAGE')), name)
    WHEN 'm' THEN CASE WHEN relispopulated
      -- A view that still has its rows is left alone, because they may be stale on purpose.
      THEN format($$SELECT format('DO %%L;', %L || quote_nullable((%s)) || %L)$$,
        format('BEGIN IF (SELECT relispopulated FROM pg_class WHERE oid = %L::regclass) THEN
          IF (%s) IS NOT DISTINCT FROM ', name, digest),
        digest,
        format(' THEN RETURN; END IF; END IF; REFRESH MATERIALIZED VIEW %s; END', name))
      ELSE format('SELECT %L', format('REFRESH MATERIALIZED VIEW %s WITH NO DATA;', name))
    END
  END
FROM relations r, format('SELECT sum(hashtextextended(ROW(v.*)::text, 0)) FROM %s v', name) digest
WHERE is_writable OR NOT EXISTS (
  SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = r.oid AND deptype = 'e')
-- Views need their tables. Sequences come last, because a rollback does not undo `setval`.
ORDER BY strpos('rmS', relkind::text), oid;

SELECT 'large objects', true, '',
  $$SELECT md5(string_agg(oid || md5(lo_get(oid)), '' ORDER BY oid)) FROM pg_largeobject_metadata$$,
  $$SELECT format('SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid <> ALL (%L);',
      ARRAY(SELECT oid FROM pg_largeobject_metadata));
    SELECT format('SELECT lo_create(%s) WHERE NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = %1$s);
        SELECT lo_truncate(lo_open(%1$s, x''20000''::int), 0), lo_put(%1$s, 0, %2$L);
        ALTER LARGE OBJECT %1$s OWNER TO %3$s;', oid, lo_get(oid), lomowner::regrole)
      FROM pg_largeobject_metadata$$
