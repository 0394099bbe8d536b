select id3 as key, max(v1) - min(v2) as value from x group by id3
