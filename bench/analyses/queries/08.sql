select f.repo, count(*) as unresolved
from steps as f
where f.status = 'failed' and not exists (
    select 1 from steps as p
    where p.status = 'passed' and p.commit_hash = f.commit_hash and p.kind = f.kind and p.started_at > f.started_at
)
group by f.repo
order by unresolved desc, repo
limit 100
