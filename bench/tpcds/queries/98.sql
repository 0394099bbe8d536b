with totals as (
  select i_category, i_class, i_item_id, i_item_desc, i_current_price, sum(ss_ext_sales_price) as revenue
  from store_sales, date_dim, item
  where ss_sold_date_sk = d_date_sk and ss_item_sk = i_item_sk and i_category in ('Sports', 'Books', 'Home')
    and d_date between date '1999-02-22' and date '1999-03-24'
  group by i_category, i_class, i_item_id, i_item_desc, i_current_price)
select *, 100 * cast(revenue as double) / cast(sum(revenue) over (partition by i_class) as double) as class_share
from totals
order by i_category nulls first, i_class nulls first, i_item_id, i_item_desc nulls first, i_current_price nulls first
