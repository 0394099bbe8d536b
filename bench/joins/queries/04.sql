select co.country as country, count(*) as credits, min(p.name) as person
from people p
  join credits c on c.person_id = p.id
  join title_keywords tk on tk.title_id = c.title_id
  join keywords k on k.id = tk.keyword_id
  join title_companies tc on tc.title_id = c.title_id
  join companies co on co.id = tc.company_id
where p.name like 'ba%' and k.name = 'keyword-0' and co.country is not null
group by co.country
order by country
