select "SearchPhrase", min("URL") as least_url, min("Title") as least_title, count(*) as n, count(distinct "UserID") as users
from hits
where "Title" like '%Google%' and "URL" not like '%.google.%' and "SearchPhrase" <> ''
group by "SearchPhrase"
order by n desc, "SearchPhrase"
limit 10
