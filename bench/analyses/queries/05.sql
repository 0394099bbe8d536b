select tier, lang, kind, grouping(tier, lang, kind) as subtotal, count(*) as runs, sum(cost) as spent
from (
    select repo, kind, cost from steps
    union all
    select project as repo, phase as kind, charge as cost from legacy_tasks
) as both_logs join repos on repo = slug
group by rollup (tier, lang, kind)
order by subtotal, tier nulls first, lang nulls first, kind nulls first
