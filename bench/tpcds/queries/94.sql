select count(distinct ws_order_number) as orders, sum(ws_ext_ship_cost) as shipping, sum(ws_net_profit) as profit
from web_sales as sale, date_dim, customer_address, web_site
where ws_ship_date_sk = d_date_sk and ws_ship_addr_sk = ca_address_sk and ws_web_site_sk = web_site_sk
  and d_date between date '1999-02-01' and date '1999-04-02' and ca_state = 'IL' and web_company_name = 'pri'
  and exists (select * from web_sales as other where other.ws_order_number = sale.ws_order_number and other.ws_warehouse_sk <> sale.ws_warehouse_sk)
  and not exists (select * from web_returns where wr_order_number = sale.ws_order_number)
