select "SearchEngineID", "ClientIP", count(*) as n, sum("IsRefresh") as refreshes, avg("ResolutionWidth") as mean
from hits
where "SearchPhrase" <> ''
group by "SearchEngineID", "ClientIP"
order by n desc, "SearchEngineID", "ClientIP"
limit 10
