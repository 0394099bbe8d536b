select region, machine, count(*) as runs, count(per_second) as priced, sum(cost) as charged, sum(per_second * duration) as listed
from steps
    join runners on runner_id = id
    left join rates on machine = machine_type and started_at >= valid_from and started_at < valid_until
group by region, machine
order by region, machine
