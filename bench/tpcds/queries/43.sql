select s_store_name, s_store_id,
  sum(case when d_day_name = 'Sunday' then ss_sales_price end) as sun_sales,
  sum(case when d_day_name = 'Monday' then ss_sales_price end) as mon_sales,
  sum(case when d_day_name = 'Tuesday' then ss_sales_price end) as tue_sales,
  sum(case when d_day_name = 'Wednesday' then ss_sales_price end) as wed_sales,
  sum(case when d_day_name = 'Thursday' then ss_sales_price end) as thu_sales,
  sum(case when d_day_name = 'Friday' then ss_sales_price end) as fri_sales,
  sum(case when d_day_name = 'Saturday' then ss_sales_price end) as sat_sales
from store_sales, date_dim, store
where ss_sold_date_sk = d_date_sk and ss_store_sk = s_store_sk and s_gmt_offset = -5 and d_year = 2000
group by s_store_name, s_store_id
order by s_store_name nulls first, s_store_id nulls first
limit 100
