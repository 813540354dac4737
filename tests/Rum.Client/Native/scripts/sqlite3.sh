# A table of $1 rows in memory, its index, and what both say.
sqlite3 :memory: <<SQL
CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT, c INT);
INSERT INTO t SELECT value, hex(value * 7919 % 100003) || 'some words', value * 7919 % 100003 FROM generate_series(1, $1);
CREATE INDEX i ON t(c);
SELECT count(*), sum(c), max(b) FROM t WHERE c BETWEEN 100 AND 50000;
SELECT b, a FROM t ORDER BY b, a LIMIT 5;
SQL
