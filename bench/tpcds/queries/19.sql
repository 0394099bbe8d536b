select i_brand_id, i_brand, i_manufact_id, i_manufact, sum(ss_ext_sales_price) as sales
from store_sales, date_dim, item, customer, customer_address, store
where ss_sold_date_sk = d_date_sk and ss_item_sk = i_item_sk and ss_customer_sk = c_customer_sk and c_current_addr_sk = ca_address_sk
  and ss_store_sk = s_store_sk and i_manager_id = 8 and d_year = 1998 and d_moy = 11 and substr(ca_zip, 1, 5) <> substr(s_zip, 1, 5)
group by i_brand_id, i_brand, i_manufact_id, i_manufact
order by sales desc nulls last, i_brand nulls first, i_brand_id nulls first, i_manufact_id nulls first, i_manufact nulls first
limit 100
