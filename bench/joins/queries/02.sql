select co.name as company, count(*) as releases, max(s.value) as rating, min(f.value) as first_release
from titles t
  join kinds k on k.id = t.kind_id
  join facts f on f.title_id = t.id
  join fact_types ft on ft.id = f.type_id
  join scores s on s.title_id = t.id
  join fact_types st on st.id = s.type_id
  join title_companies tc on tc.title_id = t.id
  join company_types ct on ct.id = tc.type_id
  join companies co on co.id = tc.company_id
  join countries n on n.code = co.country
where k.name = 'film' and ft.name = 'release' and st.name = 'rating' and ct.name = 'production' and n.name = 'country-1'
group by co.name
order by releases desc, company
limit 20
