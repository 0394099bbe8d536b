select i_item_id, avg(ss_quantity) as avg_quantity, avg(ss_list_price) as avg_list_price, avg(ss_coupon_amt) as avg_coupon, avg(ss_sales_price) as avg_price
from store_sales, customer_demographics, date_dim, promotion, item
where ss_cdemo_sk = cd_demo_sk and ss_sold_date_sk = d_date_sk and ss_promo_sk = p_promo_sk and ss_item_sk = i_item_sk
  and cd_gender = 'M' and cd_marital_status = 'S' and cd_education_status = 'College' and (p_channel_email = 'N' or p_channel_event = 'N') and d_year = 2000
group by i_item_id
order by i_item_id nulls first
limit 100
