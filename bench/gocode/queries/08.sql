select customer.id as customer, arg_max(customer.name, id) as name, arg_max(customer.city, id) as city,
    count(*) as orders, count(*) filter (attributes['channel'] = 'web') as weborders,
    sum(list_sum([item.quantity * item.cents for item in items]))::bigint as cents,
    coalesce(sum(coupon.cents), 0)::bigint as discount,
    list_unique(flatten(list([item.sku for item in items])))::bigint as distinctskus, sum(len(tags))::bigint as tags
from read_ndjson('$input/orders.jsonl', columns = {
    ID: 'bigint', Customer: 'struct(ID bigint, Name text, City text)',
    Items: 'struct(SKU text, Quantity bigint, Cents bigint)[]', Tags: 'text[]', Attributes: 'map(text, text)',
    Coupon: 'struct(Cents bigint)'})
group by 1
