select "SearchPhrase", count(distinct "UserID") as users
from hits
where "SearchPhrase" <> ''
group by "SearchPhrase"
order by users desc, "SearchPhrase"
limit 10
