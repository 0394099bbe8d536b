select count(*) as n
from hits
where "URL" like '%google%'
