select id6 as key, v3 as value from (select id6, v3, row_number() over (partition by id6 order by v3 desc) as place from x) as ranked where place <= 2
