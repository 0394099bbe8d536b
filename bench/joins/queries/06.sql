select a.festival as festival, r.name as job, count(*) as credits, min(p.name) as person, min(t.name) as title
from people p
  join credits c on c.person_id = p.id
  join roles r on r.id = c.role_id
  join titles t on t.id = c.title_id
  join awards a on a.title_id = t.id
group by a.festival, r.name
order by festival, job
