CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT, c INT);
INSERT INTO t SELECT value, hex(value * 7919 % ($rows + 3)) || 'some words', value * 7919 % ($rows + 3) FROM generate_series(1, $rows);
CREATE INDEX i ON t(c);
SELECT count(*), sum(c), max(b) FROM t WHERE c BETWEEN 100 AND $rows / 2;
SELECT b, a FROM t ORDER BY b, a LIMIT 5;
