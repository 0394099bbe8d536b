select count(*) as n
from hits
where "AdvEngineID" <> 0
