with prefixes as (
    select concat_ws(',', a, b, c) as prefix, list_sort(list_distinct(list(d))) as items
    from read_csv('$input/itemsets.txt', auto_detect = false, columns = {a: 'text', b: 'text', c: 'text', d: 'text'})
    group by a, b, c)
select prefix, unnest(items[:-2]) as first, unnest(items[2:]) as second from prefixes
