select "RegionID", sum("AdvEngineID") as engines, count(*) as n, avg("ResolutionWidth") as mean, count(distinct "UserID") as users
from hits
group by "RegionID"
order by n desc, "RegionID"
limit 10
