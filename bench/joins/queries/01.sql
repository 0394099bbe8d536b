select k.name as keyword, count(*) as credits, min(p.name) as person, min(t.name) as title
from credits c
  join people p on p.id = c.person_id
  join titles t on t.id = c.title_id
  join title_keywords tk on tk.title_id = t.id
  join keywords k on k.id = tk.keyword_id
where k.name in ('keyword-310', 'keyword-520', 'keyword-2500') and p.name like 'di%' and t.year > 2000
group by k.name
order by keyword
