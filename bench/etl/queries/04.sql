select t.*, bid, ask
from '$input/trades.parquet' t asof join '$input/quotes.parquet' q on t.symbol = q.symbol and t.ts >= q.ts
