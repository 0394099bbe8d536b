with totals as (
  select ss_store_sk, ss_item_sk, sum(ss_sales_price) as revenue
  from store_sales, date_dim
  where ss_sold_date_sk = d_date_sk and d_month_seq between 1176 and 1187
  group by ss_store_sk, ss_item_sk),
means as (select ss_store_sk as store_sk, avg(revenue) as usual from totals group by ss_store_sk)
select s_store_name, i_item_desc, revenue, i_current_price, i_wholesale_cost, i_brand
from totals, means, store, item
where ss_store_sk = store_sk and ss_store_sk = s_store_sk and ss_item_sk = i_item_sk and revenue <= 0.1 * usual
order by s_store_name nulls first, i_item_desc nulls first, revenue nulls first, i_current_price nulls first, i_wholesale_cost nulls first,
  i_brand nulls first
limit 100
