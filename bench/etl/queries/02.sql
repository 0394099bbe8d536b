with clicks as not materialized (from '$input/clicks.parquet'),
views as (select user_id, min(ts) as viewed from clicks where kind = 'view' group by user_id),
carts as (
    select user_id, min(ts) as carted from clicks join views using (user_id)
    where kind = 'cart' and ts > viewed group by user_id),
buys as (
    select user_id, min(ts) as bought from clicks join carts using (user_id)
    where kind = 'buy' and ts > carted group by user_id)
select viewed::date as day, count(*) as viewed, count(carted) as carted, count(bought) as bought
from views left join carts using (user_id) left join buys using (user_id) group by day
