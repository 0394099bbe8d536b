select d_year, i_brand_id, i_brand, sum(ss_ext_sales_price) as sales
from store_sales, item, date_dim
where ss_item_sk = i_item_sk and ss_sold_date_sk = d_date_sk and i_manufact_id = 128 and d_moy = 11
group by d_year, i_brand_id, i_brand
order by d_year nulls first, sales desc nulls last, i_brand_id nulls first, i_brand nulls first
limit 100
