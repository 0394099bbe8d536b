select *, lag(cents) over history as previous, (sum(cents) over (history rows 6 preceding))::bigint as moving,
    rank() over (partition by account order by cents desc) as rank
from '$input/payments.parquet'
window history as (partition by account order by ts)
