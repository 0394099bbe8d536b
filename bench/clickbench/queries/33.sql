select "URL", count(*) as n
from hits
group by "URL"
order by n desc, "URL"
limit 10
