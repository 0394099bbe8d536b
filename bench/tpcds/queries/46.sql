with tickets as (
  select ss_ticket_number, ss_customer_sk, ca_city as bought_in, sum(ss_coupon_amt) as coupons, sum(ss_net_profit) as profit
  from store_sales, date_dim, household_demographics, store, customer_address
  where ss_sold_date_sk = d_date_sk and ss_hdemo_sk = hd_demo_sk and ss_store_sk = s_store_sk and ss_addr_sk = ca_address_sk
    and (hd_dep_count = 4 or hd_vehicle_count = 3) and d_dow in (6, 0) and d_year in (1999, 2000, 2001) and s_city in ('Fairview', 'Midway')
  group by ss_ticket_number, ss_customer_sk, ss_addr_sk, ca_city)
select c_last_name, c_first_name, ca_city, bought_in, ss_ticket_number, coupons, profit
from tickets, customer, customer_address
where ss_customer_sk = c_customer_sk and c_current_addr_sk = ca_address_sk and ca_city <> bought_in
order by c_last_name nulls first, c_first_name nulls first, ca_city nulls first, bought_in nulls first, ss_ticket_number nulls first
limit 100
