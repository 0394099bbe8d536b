select p.name as writer, count(*) as mentions, max(s.value) as votes, min(t.name) as title
from credits c
  join roles r on r.id = c.role_id
  join people p on p.id = c.person_id
  join titles t on t.id = c.title_id
  join facts f on f.title_id = t.id
  join fact_types ft on ft.id = f.type_id
  join scores s on s.title_id = t.id
  join fact_types st on st.id = s.type_id
  join title_keywords tk on tk.title_id = t.id
  join keywords k on k.id = tk.keyword_id
where r.name = 'writer' and p.gender = 'm' and ft.name = 'genre' and f.value = 'horror' and st.name = 'votes'
  and k.name in ('keyword-600', 'keyword-601', 'keyword-602', 'keyword-603', 'keyword-604')
group by p.name
order by mentions desc, writer
limit 20
