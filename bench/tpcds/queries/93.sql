select ss_customer_sk, sum((ss_quantity - coalesce(sr_return_quantity, 0)) * ss_sales_price) as sales
from store_returns, reason, store_sales
where sr_reason_sk = r_reason_sk and sr_item_sk = ss_item_sk and sr_ticket_number = ss_ticket_number and r_reason_desc = 'Package was damaged'
group by ss_customer_sk
order by sales nulls first, ss_customer_sk nulls first
limit 100
