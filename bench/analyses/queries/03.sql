select path, count(*) as crashes, count(distinct repo) as projects
from steps
where path ~ '^.*(_test\.(go|py)|\.spec\.ts)$' and message ~ '^.*exit code 13[479].*$'
group by path
order by crashes desc, path
limit 25
