select 1 as one, "URL", count(*) as n
from hits
group by one, "URL"
order by n desc, "URL"
limit 10
