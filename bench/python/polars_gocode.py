"""The jobs of package gocode with Polars' lazy API and its built-in functions."""

import polars as pl
from polars import col

from polars_etl import count

EDGE = {"Src": pl.Int64, "Dst": pl.Int64}
READING = {"Device": pl.String, "Status": pl.String, "Time": pl.Int64, "Value": pl.Int64}


def trigrams(inputs):
    words = col("line").str.split(" ")
    lines = pl.scan_lines(f"{inputs}/text.txt", name="line")
    triples = lines.select(first=words.list.head(words.list.len() - 2), third=words.list.slice(2),
                           second=words.list.slice(1, words.list.len() - 2))
    counts = triples.explode("first", "second", "third").group_by("first", "second", "third").agg(count=count())
    return counts.filter(col("count") > 1)


def word_counts(inputs, key):
    """Counts the words of the pages for each value of an expression."""
    pages = pl.scan_ndjson(f"{inputs}/pages.jsonl", schema={"ID": pl.Int64, "URL": pl.String, "Body": pl.String})
    words = pages.select(key, word=col("Body").str.split(" ")).explode("word")
    return words.group_by(key.meta.output_name(), "word").agg(count=count())


def host():
    return col("URL").str.split("/").list.get(2).alias("host")


def term_vectors(inputs):
    terms = pl.struct("word", "count").top_k_by(["count", "word"], 10, reverse=[False, True])
    in_order = pl.element().sort_by(-pl.element().struct["count"], pl.element().struct["word"])
    return word_counts(inputs, host()).group_by("host").agg(terms=terms).with_columns(col("terms").list.eval(in_order))


def ranked_index(inputs):
    postings = pl.struct("page", "count").sort_by("count", "page", descending=[True, False])
    return word_counts(inputs, col("ID").alias("page")).group_by("word").agg(postings=postings)


def adjacency_lists(inputs):
    edges = pl.scan_csv(f"{inputs}/edges.csv", schema=EDGE)
    sources = edges.group_by(node="Src").agg(outgoing="Dst")
    targets = edges.group_by(node="Dst").agg(incoming="Src")
    nodes = sources.join(targets, on="node", how="full", coalesce=True)
    return nodes.with_columns(col("outgoing", "incoming").list.sort().fill_null([]))


def self_join(inputs):
    item_sets = pl.scan_csv(f"{inputs}/itemsets.txt", has_header=False, schema=dict.fromkeys("abcd", pl.String))
    items = col("d")
    prefixes = item_sets.unique().group_by("a", "b", "c").agg(items).filter(items.list.len() > 1)
    return prefixes.with_columns(items.list.sort()).select(
        prefix=pl.concat_str("a", "b", "c", separator=","),
        first=items.list.head(items.list.len() - 1),
        second=items.list.slice(1),
    ).explode("first", "second")


def accounts(orders, channel):
    customer, item = col("Customer").struct, pl.element().struct
    return orders.select(
        "ID", customer=customer["ID"], name=customer["Name"], city=customer["City"],
        weborders=(channel == "web").cast(pl.Int64),
        cents=col("Items").list.eval(item["Quantity"] * item["Cents"]).list.sum(),
        discount=col("Coupon").struct["Cents"],
        skus=col("Items").list.eval(item["SKU"]),
        tags=col("Tags").list.len().cast(pl.Int64),
    ).group_by("customer").agg(
        col("name", "city").max_by("ID"), col("weborders", "cents", "discount", "tags").sum(), orders=count(),
        distinctskus=col("skus").explode().n_unique().cast(pl.Int64),
    )


def nested_parquet(inputs):
    return accounts(pl.scan_parquet(f"{inputs}/orders.parquet"), col("Attributes").map.get("channel"))


def sets(inputs):
    visits = pl.scan_csv(f"{inputs}/visits.csv", schema={"Page": pl.Int64, "Visitor": pl.Int64, "Country": pl.String})
    visitors = visits.group_by("Page").agg(visitors=col("Visitor").n_unique().cast(pl.Int64))
    top = col("Country").filter(col("len") == col("len").max()).min()
    histograms = visits.group_by("Page", "Country").len().group_by("Page").agg(countries=count(), topcountry=top)
    return visitors.join(histograms, on="Page")


def large_records(inputs):
    blobs = pl.scan_parquet(f"{inputs}/blobs.parquet")
    return blobs.group_by("Name").agg(col("Version").max(), col("Content").max_by("Version"))


def standard_library(inputs):
    schema = {"URL": pl.String, "Agent": pl.String, "Bytes": pl.Int64}
    return pl.scan_ndjson(f"{inputs}/requests.jsonl", schema=schema).group_by(
        host(),
        campaign=col("URL").str.extract(r"[?&]campaign=([^&]*)"),
        browser=col("Agent").str.extract(r"(Firefox|Chrome|Safari)/\d+").fill_null(""),
    ).agg(col("Bytes").sum())


def device_totals(readings):
    return readings.filter(Status="ok").group_by("Device").agg(total=col("Value").sum())


def small_files(inputs):
    return device_totals(pl.scan_ndjson(f"{inputs}/readings/*.jsonl", schema=READING))


def gzip_file(inputs):
    return device_totals(pl.scan_csv(f"{inputs}/readings.csv.gz", schema=READING))


def rounds(inputs):
    edges = pl.scan_csv(f"{inputs}/links.csv", schema=EDGE)
    links = edges.with_columns(n=pl.len().over("Src")).collect().lazy()
    ranks = links.select(node=col("Src").unique(), rank=1.0)
    for _ in range(100):
        shares = links.join(ranks, left_on="Src", right_on="node")
        ranks = shares.group_by(node="Dst").agg(rank=0.15 + 0.85 * (col("rank") / col("n")).sum()).collect().lazy()
    return ranks


JOBS = {
    1: trigrams, 2: term_vectors, 3: ranked_index, 4: adjacency_lists, 5: self_join, 9: nested_parquet, 11: sets,
    12: large_records, 13: standard_library, 14: small_files, 15: gzip_file, 16: rounds, 17: sets, 18: sets,
}


def run(number, inputs, output):
    to = f"{output}/all.parquet"
    JOBS[number](inputs).sink_parquet(to, compression="zstd", compression_level=1, maintain_order=False, mkdir=True)
