select "ClientIP", "ClientIP" - 1 as ip1, "ClientIP" - 2 as ip2, "ClientIP" - 3 as ip3, count(*) as n
from hits
group by "ClientIP", ip1, ip2, ip3
order by n desc, "ClientIP"
limit 10
