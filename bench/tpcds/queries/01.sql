with totals as (
  select sr_customer_sk, sr_store_sk, sum(sr_return_amt) as total
  from store_returns, date_dim
  where sr_returned_date_sk = d_date_sk and d_year = 2000
  group by sr_customer_sk, sr_store_sk),
means as (select sr_store_sk as store_sk, avg(total) as usual from totals group by sr_store_sk)
select c_customer_id
from totals, means, store, customer
where sr_store_sk = store_sk and sr_store_sk = s_store_sk and sr_customer_sk = c_customer_sk and s_state = 'TN' and total > 1.2 * usual
order by c_customer_id nulls first
limit 100
