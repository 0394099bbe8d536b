select l.relation as relation, count(*) as pairs, min(t1.name) as original, min(t2.name) as successor
from titles t1
  join scores s1 on s1.title_id = t1.id
  join links l on l.title_id = t1.id
  join titles t2 on t2.id = l.linked_id
  join scores s2 on s2.title_id = t2.id
  join fact_types ft on ft.id = s1.type_id and ft.id = s2.type_id
where ft.name = 'rating' and l.relation in ('sequel', 'remake') and t2.year > t1.year and s2.value > s1.value
group by l.relation
order by relation
