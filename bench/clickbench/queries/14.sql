select "SearchEngineID", "SearchPhrase", count(*) as n
from hits
where "SearchPhrase" <> ''
group by "SearchEngineID", "SearchPhrase"
order by n desc, "SearchEngineID", "SearchPhrase"
limit 10
