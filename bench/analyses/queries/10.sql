select repo, count(*) as runs, count(*) filter (where status = 'failed' and previous = 'passed') as breaks
from (
    select repo, status, lag(status) over (partition by repo order by started_at, step_id) as previous
    from steps
    where branch = 'main' and kind = 'test' and status in ('passed', 'failed')
) as history
group by repo
order by breaks desc, repo
limit 50
