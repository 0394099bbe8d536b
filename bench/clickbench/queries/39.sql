select "TraficSourceID", "SearchEngineID", "AdvEngineID",
  case when "SearchEngineID" = 0 and "AdvEngineID" = 0 then "Referer" else '' end as origin, "URL", count(*) as n
from hits
where "CounterID" = 62 and "EventDate" between date '2013-07-01' and date '2013-07-31' and "IsRefresh" = 0
group by "TraficSourceID", "SearchEngineID", "AdvEngineID", origin, "URL"
order by n desc, "TraficSourceID", "SearchEngineID", "AdvEngineID", origin, "URL"
limit 10 offset 1000
