select "SearchPhrase", count(*) as n
from hits
where "SearchPhrase" <> ''
group by "SearchPhrase"
order by n desc, "SearchPhrase"
limit 10
