select i_item_id, s_state, grouping(s_state) as subtotal,
  avg(ss_quantity) as avg_quantity, avg(ss_list_price) as avg_list_price, avg(ss_coupon_amt) as avg_coupon, avg(ss_sales_price) as avg_price
from store_sales, customer_demographics, date_dim, store, item
where ss_cdemo_sk = cd_demo_sk and ss_sold_date_sk = d_date_sk and ss_store_sk = s_store_sk and ss_item_sk = i_item_sk
  and cd_gender = 'M' and cd_marital_status = 'S' and cd_education_status = 'College' and d_year = 2002 and s_state = 'TN'
group by rollup (i_item_id, s_state)
order by i_item_id nulls first, subtotal desc, s_state
limit 100
