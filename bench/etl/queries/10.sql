select id, ts, buyer.id as buyer, buyer.name, buyer.address.city, buyer.address.country, items, tags, coupon
from read_ndjson('$input/orders-*.jsonl.gz', columns = {
    id: 'bigint', ts: 'timestamp', buyer: 'struct(id bigint, name text, address struct(city text, country text))',
    items: 'struct(sku text, quantity bigint, price double)[]', tags: 'text[]', coupon: 'text'})
