select "RegionID", count(distinct "UserID") as users
from hits
group by "RegionID"
order by users desc, "RegionID"
limit 10
