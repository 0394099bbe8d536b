with in_store as (
  select distinct ss_customer_sk, ss_item_sk from store_sales, date_dim where ss_sold_date_sk = d_date_sk and d_month_seq between 1200 and 1211),
by_catalog as (
  select distinct cs_bill_customer_sk, cs_item_sk from catalog_sales, date_dim where cs_sold_date_sk = d_date_sk and d_month_seq between 1200 and 1211)
select count(case when ss_customer_sk is not null and cs_bill_customer_sk is null then 1 end) as store_only,
  count(case when ss_customer_sk is null and cs_bill_customer_sk is not null then 1 end) as catalog_only,
  count(case when ss_customer_sk is not null and cs_bill_customer_sk is not null then 1 end) as in_both
from in_store full join by_catalog on ss_customer_sk = cs_bill_customer_sk and ss_item_sk = cs_item_sk
