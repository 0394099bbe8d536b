select p2.name as colleague, count(*) as credits, min(t.name) as title
from titles t
  join credits c1 on c1.title_id = t.id
  join people p1 on p1.id = c1.person_id
  join roles r on r.id = c1.role_id
  join credits c2 on c2.title_id = t.id
  join people p2 on p2.id = c2.person_id
where p1.name like 'kilo%' and r.name = 'director' and t.year >= 2010 and p2.gender = 'f'
group by p2.name
order by credits desc, colleague
limit 20
