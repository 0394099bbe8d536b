select sum(ss_quantity) as quantity
from store_sales, date_dim, store, customer_demographics, customer_address
where ss_sold_date_sk = d_date_sk and ss_store_sk = s_store_sk and ss_cdemo_sk = cd_demo_sk and ss_addr_sk = ca_address_sk
  and d_year = 2000 and ca_country = 'United States'
  and (cd_marital_status = 'M' and cd_education_status = '4 yr Degree' and ss_sales_price between 100 and 150
    or cd_marital_status = 'D' and cd_education_status = '2 yr Degree' and ss_sales_price between 50 and 100
    or cd_marital_status = 'S' and cd_education_status = 'College' and ss_sales_price between 150 and 200)
  and (ca_state in ('CO', 'OH', 'TX') and ss_net_profit between 0 and 2000
    or ca_state in ('OR', 'MN', 'KY') and ss_net_profit between 150 and 3000
    or ca_state in ('VA', 'CA', 'MS') and ss_net_profit between 50 and 25000)
