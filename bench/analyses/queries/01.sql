select count(*) as affected
from steps
where message like '%connection reset%' or message like '%timed out%'
