select w_state, i_item_id,
  sum(case when d_date < date '2000-03-11' then cs_sales_price - coalesce(cr_refunded_cash, 0) else 0 end) as sales_before,
  sum(case when d_date >= date '2000-03-11' then cs_sales_price - coalesce(cr_refunded_cash, 0) else 0 end) as sales_after
from catalog_sales join item on cs_item_sk = i_item_sk join date_dim on cs_sold_date_sk = d_date_sk join warehouse on cs_warehouse_sk = w_warehouse_sk
  left join catalog_returns on cs_order_number = cr_order_number and cs_item_sk = cr_item_sk
where i_current_price between 0.99 and 1.49 and d_date between date '2000-02-10' and date '2000-04-10'
group by w_state, i_item_id
order by w_state nulls first, i_item_id nulls first
limit 100
