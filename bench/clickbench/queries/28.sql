select regexp_replace("Referer", '^https?://(?:www\.)?([^/]+)/.*$', '\1') as host,
  avg(bit_length("Referer")) / 8 as mean, count(*) as n, min("Referer") as least_referer
from hits
where "Referer" <> ''
group by host
having count(*) > 100000
order by mean desc, host
limit 25
