CREATE TABLE items (id int); INSERT INTO items VALUES (1);
