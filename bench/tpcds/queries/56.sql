with colored as (select i_item_sk, i_item_id from item where i_item_id in (select i_item_id from item where i_color in ('slate', 'blanched', 'burnished'))),
channels as (
  select i_item_id, sum(ss_ext_sales_price) as sales
  from store_sales, date_dim, customer_address, colored
  where ss_sold_date_sk = d_date_sk and ss_addr_sk = ca_address_sk and ss_item_sk = i_item_sk and d_year = 2001 and d_moy = 2 and ca_gmt_offset = -5
  group by i_item_id
  union all
  select i_item_id, sum(cs_ext_sales_price) as sales
  from catalog_sales, date_dim, customer_address, colored
  where cs_sold_date_sk = d_date_sk and cs_bill_addr_sk = ca_address_sk and cs_item_sk = i_item_sk and d_year = 2001 and d_moy = 2 and ca_gmt_offset = -5
  group by i_item_id
  union all
  select i_item_id, sum(ws_ext_sales_price) as sales
  from web_sales, date_dim, customer_address, colored
  where ws_sold_date_sk = d_date_sk and ws_bill_addr_sk = ca_address_sk and ws_item_sk = i_item_sk and d_year = 2001 and d_moy = 2 and ca_gmt_offset = -5
  group by i_item_id)
select i_item_id, sum(sales) as total
from channels
group by i_item_id
order by total nulls first, i_item_id nulls first
limit 100
