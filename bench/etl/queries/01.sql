with marked as (
    select user_id, ts, cents, ts > lag(ts) over (partition by user_id order by ts) + interval 30 minutes as begins
    from '$input/events.parquet'),
numbered as (
    select *, sum(coalesce(begins, true)::integer)
        over (partition by user_id order by ts rows unbounded preceding)::bigint as session
    from marked)
select user_id, min(ts) as began, max(ts) as ended, count(*) as events, sum(cents)::bigint as cents
from numbered group by user_id, session
