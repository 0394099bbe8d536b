select "SearchPhrase", min("URL") as least_url, count(*) as n
from hits
where "URL" like '%google%' and "SearchPhrase" <> ''
group by "SearchPhrase"
order by n desc, "SearchPhrase"
limit 10
