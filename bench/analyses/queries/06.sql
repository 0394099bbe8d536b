select started_on, count(*) as runs,
    count(*) filter (where status <> 'passed') as unsuccessful,
    sum(cost) filter (where status <> 'passed') as wasted,
    avg(duration) filter (where status = 'passed' and kind = 'test') as mean_test,
    count(distinct user_id) as people
from (select cast(started_at as date) as started_on, status, kind, cost, duration, user_id from steps) as dated
group by started_on
order by started_on
