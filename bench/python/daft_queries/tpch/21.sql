-- Daft can't run a subquery that refers to the outer query with <>. An order has several suppliers if the least and the greatest differ.
select s_name, sum(late_lines) as numwait
from (
  select l_orderkey as late_order, min(l_suppkey) as late_supplier, count(*) as late_lines
  from lineitem, orders
  where o_orderkey = l_orderkey and o_orderstatus = 'F' and l_receiptdate > l_commitdate
  group by l_orderkey
  having min(l_suppkey) = max(l_suppkey)) as late, supplier, nation
where s_suppkey = late_supplier and s_nationkey = n_nationkey and n_name = 'SAUDI ARABIA'
  and late_order in (select l_orderkey from lineitem group by l_orderkey having min(l_suppkey) <> max(l_suppkey))
group by s_name
order by numwait desc, s_name
limit 100
