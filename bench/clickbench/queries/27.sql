select "CounterID", avg(bit_length("URL")) / 8 as mean, count(*) as n
from hits
where "URL" <> ''
group by "CounterID"
having count(*) > 100000
order by mean desc, "CounterID"
limit 25
