-- Loads a table in memory, indexes it, and runs scans, an update and a join through the index.
PRAGMA temp_store = MEMORY;
CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER, day INTEGER, cents INTEGER, note TEXT);
INSERT INTO orders
SELECT value, value * 2654435761 % 200003, value / 2500, value * 40503 % 19997, printf('order %d %.400c', value, 'n')
FROM generate_series(1, 900000);
CREATE INDEX by_customer ON orders (customer);
SELECT day, count(*), sum(cents) FROM orders GROUP BY day;
UPDATE orders SET cents = cents + 100 WHERE day BETWEEN 100 AND 130;
SELECT count(*), sum(cents), sum(length(note))
FROM generate_series(1, 200000, 8) CROSS JOIN orders ON customer = value;
SELECT id, cents FROM orders WHERE note LIKE 'order %77 %' ORDER BY cents DESC, id LIMIT 20;
