select id, customer, ts, unnest(items, recursive := true) from '$input/baskets.parquet'
