"""The jobs of package etl with Polars' lazy API. As with the other engines, no job assumes that its input is sorted."""

import polars as pl
from polars import col


def scan(inputs, table):
    return pl.scan_parquet(f"{inputs}/{table}.parquet")


def count():
    return pl.len().cast(pl.Int64)


def parse_time(text, layout):
    """This is faster than a Datetime in the schema of a CSV file. The times hardly repeat, so a cache can't help."""
    return text.str.to_datetime(layout, cache=False)


def sessions(inputs):
    begins = (col("user_id") != col("user_id").shift()) | (col("ts").diff() > pl.duration(minutes=30))
    return (
        scan(inputs, "events").sort("user_id", "ts")
        .with_columns(session=begins.fill_null(True).cum_sum())
        .group_by("session")
        .agg(col("user_id").first(), col("cents").sum(), began=col("ts").min(), ended=col("ts").max(), events=count())
        .drop("session")
    )


def funnel(inputs):
    def clicks(kind):
        return scan(inputs, "clicks").filter(kind=kind)

    def after(users, time, kind):
        return clicks(kind).join(users, on="user_id").filter(col("ts") > col(time)).group_by("user_id")

    views = clicks("view").group_by("user_id").agg(viewed=col("ts").min())
    carts = after(views, "viewed", "cart").agg(carted=col("ts").min())
    buys = after(carts, "carted", "buy").agg(bought=col("ts").min())
    users = views.join(carts, on="user_id", how="left").join(buys, on="user_id", how="left")
    return users.group_by(day=col("viewed").dt.date()).agg(col("viewed", "carted", "bought").count().cast(pl.Int64))


def windows(inputs):
    return scan(inputs, "payments").sort("ts").with_columns(
        previous=col("cents").shift().over("account"),
        moving=col("cents").rolling_sum(7, min_samples=1).over("account"),
        rank=col("cents").rank("min", descending=True).over("account").cast(pl.Int64),
    )


def as_of_join(inputs):
    trades, quotes = scan(inputs, "trades").sort("ts"), scan(inputs, "quotes").sort("ts")
    return trades.join_asof(quotes, on="ts", by="symbol", check_sortedness=False).drop_nulls("bid")


def latest_rows(inputs):
    return scan(inputs, "customers").filter(col("version") == col("version").max().over("id"))


def occurrences(inputs):
    return scan(inputs, "documents").select(word=col("body").str.split(" "), document="id").explode("word")


def tfidf(inputs):
    total = scan(inputs, "documents").select(pl.len()).collect().item()
    terms = occurrences(inputs).group_by("word", "document").len()
    weights = terms.group_by("word").agg(idf=(total / pl.len()).log())
    return terms.join(weights, on="word").select("word", "document", score=col("len") * col("idf"))


def inverted_index(inputs):
    return occurrences(inputs).group_by("word").agg(documents=col("document").unique().sort())


def triangles(inputs):
    edges = (
        scan(inputs, "friends").filter(col("src") != col("dst"))
        .select(src=pl.min_horizontal("src", "dst"), dst=pl.max_horizontal("src", "dst"))
        .unique()
    )
    paths = edges.join(edges, left_on="dst", right_on="src").select("src", dst="dst_right")
    return paths.join(edges, on=["src", "dst"], how="semi").select(triangles=count())


def page_rank(inputs):
    degrees = scan(inputs, "links").group_by("src").len().collect().lazy()
    links = scan(inputs, "links").join(degrees, on="src").collect().lazy()
    pages = degrees.select(id="src", rank=1.0)
    for _ in range(10):
        shares = links.join(pages, left_on="src", right_on="id")
        pages = shares.group_by(id="dst").agg(rank=0.15 + 0.85 * (col("rank") / col("len")).sum()).collect().lazy()
    return pages


def flatten_json(inputs):
    address = pl.Struct({"city": pl.String, "country": pl.String})
    orders = pl.scan_ndjson(f"{inputs}/orders-*.jsonl.gz", schema={
        "id": pl.Int64,
        "ts": pl.String,
        "buyer": pl.Struct({"id": pl.Int64, "name": pl.String, "address": address}),
        "items": pl.List(pl.Struct({"sku": pl.String, "quantity": pl.Int64, "price": pl.Float64})),
        "tags": pl.List(pl.String),
        "coupon": pl.String,
    })
    buyer = col("buyer").struct
    time = parse_time(col("ts"), "%Y-%m-%dT%H:%M:%S%.6fZ")
    return orders.with_columns(time, buyer["name"], buyer["address"].struct.unnest(), buyer=buyer["id"])


def convert_csv(inputs):
    return pl.scan_csv(f"{inputs}/trips.csv", schema={
        "id": pl.Int64, "vendor": pl.String, "pickup": pl.String, "dropoff": pl.String,
        "passengers": pl.Int64, "distance": pl.Float64, "latitude": pl.Float64, "longitude": pl.Float64,
        "fare": pl.Float64, "card": pl.Boolean, "address": pl.String,
    }).filter(col("distance") > 0).with_columns(parse_time(col("pickup", "dropoff"), "%Y-%m-%d %H:%M:%S"))


def rewrite(inputs):
    return scan(inputs, "wide").filter(~col("b1")).with_columns(col("x1") * 2, col("s1").str.to_uppercase())


def parse_logs(inputs):
    pattern = r'^(\S+) \S+ \S+ \[([^\]]+)\] "(\S+) (\S+) [^"]*" (\d+) (\d+) "([^"]*)" "([^"]*)"$'
    names = ["ip", "ts", "method", "path", "status", "bytes", "referrer", "agent"]
    return (
        pl.scan_lines(f"{inputs}/access.log", name="line")
        .select(col("line").str.extract_groups(pattern).struct.rename_fields(names))
        .unnest("line")
        .drop_nulls("ip")
        .with_columns(parse_time(col("ts"), "%d/%b/%Y:%H:%M:%S %z"), col("status", "bytes").cast(pl.Int64))
    )


def explode(inputs):
    return scan(inputs, "baskets").explode("items").unnest("items")


# In the order of their numbers.
JOBS = [
    sessions, funnel, windows, as_of_join, latest_rows, tfidf, inverted_index,
    triangles, page_rank, flatten_json, convert_csv, rewrite, parse_logs, explode,
]


def run(number, inputs, output):
    job = JOBS[number - 1]
    to = pl.PartitionBy(output, key="country", include_key=False) if job is flatten_json else f"{output}/all.parquet"
    job(inputs).sink_parquet(to, compression="zstd", compression_level=1, maintain_order=False, mkdir=True)
