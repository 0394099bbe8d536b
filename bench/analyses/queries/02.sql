select step_id, cast(started_at as date) as started_on, repo, path, message
from steps
where status = 'failed' and branch = 'main'
order by started_at desc, step_id desc
limit 50 offset 100
