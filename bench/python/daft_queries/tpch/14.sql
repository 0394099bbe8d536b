-- Daft finds no common type for a decimal of 38 digits and the integer 0.
select 100.00 * sum(case when p_type like 'PROMO%' then cast(l_extendedprice * (1 - l_discount) as double) else 0 end)
  / sum(cast(l_extendedprice * (1 - l_discount) as double)) as promo_revenue
from lineitem, part
where l_partkey = p_partkey and l_shipdate >= date '1995-09-01' and l_shipdate < date '1995-10-01'
