select org, duration, step_id, repo, path
from (
    select org, duration, step_id, repo, path, rank() over (partition by org order by duration desc) as place
    from steps join repos on repo = slug
    where status = 'passed' and started_at >= timestamp '2025-10-01 00:00:00'
) as ranked
where place <= 3
order by org, duration desc, step_id
