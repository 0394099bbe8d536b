"""Writes the inputs of the ETL jobs: make_etl.py SCALE DIRECTORY [FILE...].

Each value is a hash of a row's number. DuckDB computes the rows, and pyarrow writes the Parquet files with its
defaults: Snappy, and row groups of about a million rows. The numbers of keys grow with the scale.
"""

import concurrent.futures
import os
import pathlib
import sys

import duckdb
import pyarrow.parquet

scale, directory = float(sys.argv[1]), pathlib.Path(sys.argv[2])
ROW_GROUP = 1024 * 1024
JSON_FILES = 8
WORDS = "amber birch cedar delta ember fjord grove harbor island juniper kestrel lagoon meadow north orchard".split()
COUNTRIES = "US DE GB FR IN BR JP CA".split()

# A draw depends on a number and on a name, so that the draws of one row are independent.
# moment spreads n rows over 31 days. It rises strictly, so no answer depends on how an engine breaks ties.
DEFINITIONS = f"""
    create macro bits(i, name) as hash(xor(i::ubigint, hash(name)));
    create macro uniform(i, name) as (bits(i, name) >> 11)::bigint::double / pow(2, 53);
    create macro below(n, i, name) as floor(n::double * uniform(i, name))::bigint;
    create macro skewed(n, i, name) as floor(n::double * pow(uniform(i, name), 2))::bigint;
    create macro zipf(n, i, name) as floor(pow(n, uniform(i, name)))::bigint;
    create macro pick(choices, i, name) as choices[1 + skewed(len(choices), i, name)];
    create macro word(i, name) as pick({WORDS}, i, name);
    create macro country(i) as pick({COUNTRIES}, i, 'country');
    create macro money(i, name) as skewed(100000, i, name) / 100;
    create macro digits(i, name) as lower(lpad(hex(bits(i, name)), 16, '0'));
    create macro token(i, name) as digits(i, name) || digits(i, name || '+');
    create macro moment(n, i) as timestamp '2026-01-01'
        + to_microseconds(i * (2678400000000 // n) + below(2678400000000 // n, i, 'moment'));
"""


def scaled(n):
    return max(JSON_FILES, int(n * scale))


def events(n):
    """Page views in time order. Fifty visits of ten events are under way at a time."""
    return f"""
        select 1000000 + skewed({n // 40 + 1}, i // 500 * 50 + i % 50, 'user') as user_id, moment({n}, i) as ts,
            pick(['view', 'view', 'search', 'cart', 'buy'], i, 'kind') as kind,
            if(kind = 'buy', skewed(20000, i, 'cents'), 0) as cents
        from range({n}) t(i)"""


def payments(n):
    return f"""
        select i as id, 'account-' || skewed({n // 25 + 1}, i, 'account') as account, moment({n}, i) as ts,
            word(i, 'merchant') || '-store-' || below(200, i, 'store') as merchant, skewed(5000, i, 'cents') as cents
        from range({n}) t(i)"""


def trades(n):
    return f"""
        select i as id, 'SYM' || skewed({scaled(5000)}, i, 'traded') as symbol, moment({n}, i) as ts,
            money(i, 'price') as price, 1 + skewed(1000, i, 'shares') as shares
        from range({n}) t(i)"""


def quotes(n):
    return f"""
        select 'SYM' || skewed({scaled(5000)}, i, 'quoted') as symbol, moment({n}, i) as ts,
            money(i, 'bid') as bid, bid + 0.25 as ask
        from range({n}) t(i)"""


def customers(n):
    """A change log with about three versions of each customer."""
    return f"""
        select token(c, 'id') as id, i as version, moment({n}, i) as updated,
            word(c, 'first') || ' ' || word(c, 'last') as name, word(c, 'first') || c || '@example.com' as email,
            concat(below(900, i, 'house'), ' ', word(i, 'street'), ' street') as street,
            word(i, 'city') || ' city' as city, country(c) as country,
            if(uniform(i, 'unlisted') < 0.3, null, '+1' || below(1e10, c, 'phone')) as phone,
            money(i, 'balance') as balance, skewed(500, i, 'orders') as orders, uniform(i, 'active') < 0.9 as active,
            token(i, 'etag') as etag
        from (select i, below({n // 3}, i, 'customer') as c from range({n}) t(i))"""


def documents(n):
    """Texts of 20 to 119 words, whose frequencies follow Zipf's law."""
    return f"""
        select i as id, array_to_string([lower(to_base(w * 7919, 36)) for w in
            [zipf({scaled(250_000)}, i * 128 + j, 'word') for j in range(20 + below(100, i, 'length'))]], ' ') as body
        from range({n}) t(i)"""


def friends(n):
    """Undirected edges, with duplicates. Most join near neighbors, which makes triangles."""
    return f"""
        select below({n // 8}, i, 'src') as src, (src + zipf(5000, i, 'distance')) % {n // 8} as dst
        from range({n}) t(i)"""


def links(n):
    """Directed edges. The first ones form a ring, so every page has a link in each direction."""
    pages = n // 10 + 1
    return f"""
        select if(i < {pages}, i, below({pages}, i, 'src')) as src,
            if(i < {pages}, (i + 1) % {pages}, skewed({pages}, i, 'dst')) as dst
        from range({n}) t(i)"""


def items(most):
    return f"""[{{sku: 'SKU-' || skewed(50000, j, 'sku'), quantity: 1 + skewed(9, j, 'quantity'),
        price: money(j, 'price')}} for j in range(i * {most}, i * {most} + 1 + below({most}, i, 'items'))]"""


def orders(n, part):
    return f"""
        select i as id, strftime(moment({n}, i), '%Y-%m-%dT%H:%M:%S.%fZ') as ts,
            {{id: skewed({n}, i, 'buyer'), name: word(i, 'first') || ' ' || word(i, 'last'),
                address: {{city: word(i, 'city') || ' city', country: country(i)}}}} as buyer,
            {items(6)} as items, [word(i * 4 + j, 'tag') for j in range(below(4, i, 'tags'))] as tags,
            if(uniform(i, 'plain') < 0.7, null, upper(word(i, 'coupon'))) as coupon,
            {{trace: token(i, 'trace'), agent: 'shop/4.' || below(30, i, 'agent') || ' (Linux; "mobile")'}} as client
        from range({n * part // JSON_FILES}, {n * (part + 1) // JSON_FILES}) t(i)"""


def trips(n):
    return f"""
        select i as id, word(i, 'vendor') as vendor, date_trunc('second', moment({n}, i)) as pickup,
            pickup + to_seconds(skewed(3600, i, 'duration')) as dropoff,
            if(uniform(i, 'unknown') < 0.05, null, 1 + skewed(6, i, 'passengers')) as passengers,
            skewed(3000, i, 'distance') / 100 as distance, round(40 + uniform(i, 'lat'), 6) as latitude,
            round(uniform(i, 'lon') - 74, 6) as longitude, money(i, 'fare') as fare, uniform(i, 'card') < 0.7 as card,
            concat(below(900, i, 'house'), ' ', word(i, 'street'), ' street, ', word(i, 'city')) as address
        from range({n}) t(i)"""


def wide(n):
    columns = [
        "i as id",
        f"moment({n}, i) as ts",
        *(f"skewed({4 ** k}, i, 'n{k}') as n{k}" for k in range(1, 17)),
        *(f"money(i, 'x{k}') as x{k}" for k in range(1, 9)),
        *(f"uniform(i, 'x{k}') as x{k}" for k in range(9, 13)),
        *(f"word(i, 's{k}') || '-' || skewed({2 ** k}, i, 's{k}+') as s{k}" for k in range(1, 13)),
        *(f"token(i, 'h{k}') as h{k}" for k in (1, 2)),
        *(f"token(i, 'h{k}') || token(i, 'g{k}') as h{k}" for k in (3, 4)),
        *(f"uniform(i, 'b{k}') < 0.{k} as b{k}" for k in range(1, 5)),
        *(f"if(uniform(i, 'o{k}') < 0.{2 * k}, null, below(1000, i, 'o{k}+')) as o{k}" for k in range(1, 5)),
    ]
    return f"select {', '.join(columns)} from range({n}) t(i)"


def access_log(n):
    """Lines in Apache's combined format. One in a hundred is something else."""
    return f"""
        select if(uniform(i, 'broken') < 0.01, 'connection closed before a request', concat(
            '10.', skewed(16, i, 'a'), '.', below(256, i, 'b'), '.', below(256, i, 'c'), ' - - [',
            strftime(moment({n}, i), '%d/%b/%Y:%H:%M:%S'), ' +0000] "', pick(['GET', 'GET', 'POST'], i, 'method'),
            ' /', word(i, 'section'), '/', zipf(100000, i, 'page'), ' HTTP/1.1" ',
            pick([200, 200, 304, 404, 500], i, 'status'), ' ', skewed(90000, i, 'bytes'),
            ' "https://example.com/', word(i, 'referrer'), '" "Mozilla/5.0 (X11; Linux x86_64) Firefox/',
            100 + skewed(40, i, 'agent'), '.0"'))
        from range({n}) t(i)"""


def baskets(n):
    return f"""
        select i as id, 'customer-' || skewed({n // 5}, i, 'customer') as customer, moment({n}, i) as ts,
            {items(9)} as items
        from range({n}) t(i)"""


# The sizes make each job take DuckDB a little over a second on two cores.
FILES = {
    "events.parquet": events(scaled(4_800_000)),
    "clicks.parquet": events(scaled(18_000_000)),
    "payments.parquet": payments(scaled(1_500_000)),
    "trades.parquet": trades(scaled(1_300_000)),
    "quotes.parquet": quotes(scaled(3_800_000)),
    "customers.parquet": customers(scaled(2_100_000)),
    "documents.parquet": documents(scaled(66_000)),
    "friends.parquet": friends(scaled(3_000_000)),
    "links.parquet": links(scaled(3_400_000)),
    **{f"orders-{part}.jsonl.gz": orders(scaled(420_000), part) for part in range(JSON_FILES)},
    "trips.csv": trips(scaled(1_800_000)),
    "wide.parquet": wide(scaled(520_000)),
    "access.log": access_log(scaled(720_000)),
    "baskets.parquet": baskets(scaled(950_000)),
}
TEXT_FORMATS = {
    ".gz": "format json, compression gzip",
    ".csv": "format csv",
    ".log": "format csv, header false, quote ''",
}


def write(name):
    path = directory / name
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    db.execute(DEFINITIONS)
    if path.suffix in TEXT_FORMATS:
        db.execute(f"copy ({FILES[name]}) to ? ({TEXT_FORMATS[path.suffix]})", [str(path)])
        return
    batches = db.sql(FILES[name]).to_arrow_reader(ROW_GROUP)
    with pyarrow.parquet.ParquetWriter(path, batches.schema) as writer:
        for batch in batches:
            writer.write_batch(batch)


directory.mkdir(parents=True, exist_ok=True)
with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
    list(pool.map(write, sys.argv[3:] or FILES))
