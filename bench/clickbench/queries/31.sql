select "WatchID", "ClientIP", count(*) as n, sum("IsRefresh") as refreshes, avg("ResolutionWidth") as mean
from hits
where "SearchPhrase" <> ''
group by "WatchID", "ClientIP"
order by n desc, "WatchID", "ClientIP"
limit 10
