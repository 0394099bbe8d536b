with margins as (
  select cast(sum(ss_net_profit) as double) / cast(sum(ss_ext_sales_price) as double) as margin, i_category, i_class,
    grouping(i_category) + grouping(i_class) as tier
  from store_sales, date_dim, store, item
  where ss_sold_date_sk = d_date_sk and ss_store_sk = s_store_sk and ss_item_sk = i_item_sk and d_year = 2001 and s_state = 'TN'
  group by rollup (i_category, i_class))
select margin, i_category, i_class, tier, rank() over (partition by tier, parent order by margin nulls first) as place
from (select *, case when tier = 0 then i_category end as parent from margins) as children
order by tier desc nulls last, parent nulls first, place nulls first, i_category nulls first, i_class nulls first
limit 100
