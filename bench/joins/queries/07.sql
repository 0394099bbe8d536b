select k.name as kind, r.name as job, p.gender as gender, count(*) as credits
from credits c
  join titles t on t.id = c.title_id
  join kinds k on k.id = t.kind_id
  join people p on p.id = c.person_id
  join roles r on r.id = c.role_id
group by k.name, r.name, p.gender
order by kind, job, gender
