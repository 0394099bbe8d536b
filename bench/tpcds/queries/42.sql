select d_year, i_category_id, i_category, sum(ss_ext_sales_price) as sales
from store_sales, date_dim, item
where ss_sold_date_sk = d_date_sk and ss_item_sk = i_item_sk and i_manager_id = 1 and d_year = 2000 and d_moy = 11
group by d_year, i_category_id, i_category
order by sales desc nulls last, i_category_id nulls first, i_category nulls first
limit 100
