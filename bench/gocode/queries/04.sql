with edges as materialized (from read_csv('$input/edges.csv', header = true, columns = {src: 'bigint', dst: 'bigint'})),
sources as (select src as node, list_sort(list(dst)) as outgoing from edges group by src),
targets as (select dst as node, list_sort(list(src)) as incoming from edges group by dst)
select node, coalesce(outgoing, []) as outgoing, coalesce(incoming, []) as incoming
from sources full join targets using (node)
