select "UserID", "SearchPhrase", count(*) as n
from hits
group by "UserID", "SearchPhrase"
order by "UserID", "SearchPhrase"
limit 10
