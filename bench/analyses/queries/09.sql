select platform, month_no, count(distinct commit_hash) as commits, count(distinct user_id) as people
from (
    select 'current' as platform, extract(month from started_at) as month_no, commit_hash, user_id from steps
    union all
    select 'legacy' as platform, extract(month from begun) as month_no, revision as commit_hash, author_no as user_id from legacy_tasks
) as both_logs
group by grouping sets ((platform, month_no), (platform), (month_no))
order by platform nulls first, month_no nulls first
