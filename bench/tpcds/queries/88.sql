select
  count(case when t_hour = 8 and t_minute >= 30 then 1 end) as at_8_30,
  count(case when t_hour = 9 and t_minute < 30 then 1 end) as at_9_00,
  count(case when t_hour = 9 and t_minute >= 30 then 1 end) as at_9_30,
  count(case when t_hour = 10 and t_minute < 30 then 1 end) as at_10_00,
  count(case when t_hour = 10 and t_minute >= 30 then 1 end) as at_10_30,
  count(case when t_hour = 11 and t_minute < 30 then 1 end) as at_11_00,
  count(case when t_hour = 11 and t_minute >= 30 then 1 end) as at_11_30,
  count(case when t_hour = 12 and t_minute < 30 then 1 end) as at_12_00
from store_sales, household_demographics, time_dim, store
where ss_sold_time_sk = t_time_sk and ss_hdemo_sk = hd_demo_sk and ss_store_sk = s_store_sk and s_store_name = 'ese' and t_hour between 8 and 12
  and (hd_dep_count = 4 and hd_vehicle_count <= 6 or hd_dep_count = 2 and hd_vehicle_count <= 4 or hd_dep_count = 0 and hd_vehicle_count <= 2)
