"""Writes a film database and a social network as Parquet files: make_joins.py SCALE DIRECTORY.

Each entity has a rank, from which its id and its attributes follow. References follow Zipf's law over the ranks, so the same
titles and members are frequent in all tables. DuckDB computes the values, and pyarrow writes the files with its defaults.
"""

import concurrent.futures
import pathlib
import sys

import duckdb
import pyarrow.parquet

import draws

scale, directory = float(sys.argv[1]), pathlib.Path(sys.argv[2])


def scaled(rows):
    return max(100, int(rows * scale))


TITLES, PEOPLE, COMPANIES, CREDITS = map(scaled, (2_000_000, 2_000_000, 200_000, 24_000_000))
TITLE_KEYWORDS, TITLE_COMPANIES, FACTS, LINKS, AWARDS = map(scaled, (4_500_000, 2_500_000, 10_000_000, 300_000, 600))
MEMBERS, FRIENDSHIPS, FORUMS, MESSAGES, LIKES = map(scaled, (70_000, 1_000_000, 500_000, 12_000_000, 10_000_000))
# Queries name the rows of these tables, so their sizes do not depend on the scale.
COUNTRIES, CITIES, KEYWORDS, TAGS, TAG_CLASSES = 100, 1_300, 100_000, 16_000, 70
CIRCLE = 40  # members with neighboring ranks, who share a city and interests

KINDS = ["film", "episode", "short", "series", "video", "game"]
ROLES = ["actor", "actress", "producer", "writer", "director", "editor", "composer", "designer"]
GENRES = ["drama", "comedy", "documentary", "action", "romance", "thriller", "horror", "crime", "family", "western"]
FACT_TYPES = ["release", "genre", "language", "runtime", "location", "budget", "rating", "votes"]
COMPANY_TYPES = ["distribution", "production", "effects", "other"]
SYLLABLES = "ba ce di fo gu ha je ki lo mu na pe ri so tu va we xi yo zu".split()

DEFINITIONS = draws.MACROS + f"""
    -- The rank at the quantile u, if the frequency of rank r is proportional to 1 / (r + n / steepness).
    create macro zipf(n, steepness, u) as least(n - 1, floor(n / steepness * (exp(u * ln(1 + steepness)) - 1))::bigint);
    -- A quantile that is close to u for a share of the rows. It is as uniform as u.
    create macro near(u, share, i) as (u + uniform(i, 'distance') * if(uniform(i, 'near') < share::double, 0.02::double, 1)) % 1;
    -- A permutation, because the factor is prime. It keeps ranks from showing in the ids.
    create macro scatter(r, n) as (1 + r * 2654435761 % n)::integer;
    create macro syllable(i, name) as {SYLLABLES}[1 + below({len(SYLLABLES)}, i, name)];
    create macro word(i, name) as syllable(i, name) || syllable(i, name || '2') || syllable(i, name || '3');
    create macro country_code(c) as chr(65 + (c // 26)::integer) || chr(65 + (c % 26)::integer);

    create macro title_at(u) as zipf({TITLES}, 1000, u);
    create macro title_key(t) as scatter(t, {TITLES});
    create macro genre_of(t) as skewed({len(GENRES)}, t, 'genre');
    create macro year_of(t) as (2025 - skewed(if(t < {TITLES // 50}, 50, 110), t, 'year'))::integer;

    create macro member_at(u) as zipf({MEMBERS}, 100, u);
    create macro member_key(m) as scatter(m, {MEMBERS})::bigint * 1000003;
    create macro acquaintance(m, share, i) as if(uniform(i, 'close') < share::double,
        least({MEMBERS - 1}, m // {CIRCLE} * {CIRCLE} + below({CIRCLE}, i, 'mate')), member_at(uniform(i, 'stranger')));
    create macro message_key(i) as (1::bigint << 33) + i * 7;
    -- Every fourth message is a post. The others reply to an earlier post, and some posts attract hundreds of them.
    create macro round_down(i, bits) as i >> bits << bits;
    create macro post_of(i) as round_down(i, 2 + if(i % 4 = 0, 0, skewed(11, i, 'thread')));
    create macro poster_of(p) as member_at(uniform(p, 'poster'));
    create macro tag_at(u) as zipf({TAGS}, 2000, u);
"""


def names(values):
    """Returns the query of a table that numbers some names from 1."""
    return f"select (i + 1)::integer as id, {values}[i + 1] as name from range({len(values)}) t(i)"


def by_title(rows):
    """Returns rows with a number i, in runs of the same title rank t."""
    return f"(select i, title_at(i / {rows}) as t from range({rows}) r(i))"


# Titles and people are sorted by id. The other large tables have runs of one key, but those are in no order.
FILMS = {
    # Credits are grouped by person, and popular people work on popular titles.
    "credits": f"""
        select scatter(p, {PEOPLE}) as person_id, title_key(title_at(near(i / {CREDITS}, 0.4, i))) as title_id,
            (1 + skewed({len(ROLES)}, if(uniform(i, 'usual') < 0.8, p, i), 'role'))::integer as role_id,
            if(role_id > 2, null, 1 + skewed(60, i, 'billing'))::integer as billing
        from (select i, zipf({PEOPLE}, 500, i / {CREDITS}) as p from range({CREDITS}) r(i))""",
    "facts": f"""
        select title_key(t) as title_id, (1 + skewed(6, i, 'fact'))::integer as type_id,
            case type_id
                when 1 then country_code(skewed({COUNTRIES}, i, 'market')) || ':' || (year_of(t) + skewed(3, i, 'delay'))
                when 2 then {GENRES}[1 + genre_of(if(uniform(i, 'main') < 0.7, t, i))]
                else below(500, i, 'value')::varchar end as value
        from {by_title(FACTS)}""",
    "titles": f"""
        select title_key(t) as id, word(t, 'title') || ' ' || word(t, 'subtitle') as name,
            (1 + if(t < {TITLES // 50}, skewed({len(KINDS)}, t, 'kind'), below({len(KINDS)}, t, 'kind')))::integer as kind_id,
            if(uniform(t, 'undated') < 0.05, null, year_of(t)) as year
        from range({TITLES}) r(t) order by id""",
    # The gender agrees with the usual role of actors and actresses.
    "people": f"""
        select scatter(p, {PEOPLE}) as id, word(p, 'family') || ', ' || word(p, 'given') as name,
            case skewed({len(ROLES)}, p, 'role') when 0 then 'm' when 1 then 'f' else pick(['m', 'f', 'x'], p, 'gender') end as gender
        from range({PEOPLE}) r(p) order by id""",
    # Each genre has its own frequent keywords.
    "title_keywords": f"""
        select title_key(t) as title_id,
            scatter(zipf({KEYWORDS}, 10000, uniform(i, 'keyword')) + if(uniform(i, 'typical') < 0.5, genre_of(t) * 100, 0), {KEYWORDS})
                as keyword_id
        from {by_title(TITLE_KEYWORDS)}""",
    "title_companies": f"""
        select title_key(t) as title_id,
            scatter(zipf({COMPANIES}, 5000, near(uniform(t, 'studio'), 0.6, i)), {COMPANIES}) as company_id,
            (1 + skewed({len(COMPANY_TYPES)}, i, 'deal'))::integer as type_id
        from {by_title(TITLE_COMPANIES)}""",
    # The more popular third of the titles has a rating from 10 to 99, and a number of votes.
    "scores": f"""
        select title_key(i // 2) as title_id, (7 + i % 2)::integer as type_id,
            if(i % 2 = 0, 10 + below(45, i, 'a') + below(46, i, 'b'), 5 + {TITLES} // (i + 1) + below(20, i, 'a'))::integer as value
        from range({TITLES // 3 * 2}) r(i) order by hash(i)""",
    "links": f"""
        select title_key(t) as title_id, title_key(title_at(near(i / {LINKS}, 0.7, i))) as linked_id,
            pick(['reference', 'sequel', 'remake', 'parody'], i, 'link') as relation
        from {by_title(LINKS)}""",
    "awards": f"""
        select title_key(title_at(uniform(i, 'winner'))) as title_id, 'festival-' || skewed(12, i, 'festival') as festival
        from range({AWARDS}) r(i)""",
    "companies": f"""
        select scatter(c, {COMPANIES}) as id, word(c, 'company') || ' pictures' as name,
            if(uniform(c, 'stateless') < 0.1, null, country_code(skewed({COUNTRIES}, c // 5, 'seat'))) as country
        from range({COMPANIES}) r(c)""",
    "keywords": f"select scatter(k, {KEYWORDS}) as id, 'keyword-' || k as name from range({KEYWORDS}) r(k) order by id",
    "kinds": names(KINDS),
    "roles": names(ROLES),
    "fact_types": names(FACT_TYPES),
    "company_types": names(COMPANY_TYPES),
}

# Messages and their tags are in time order, in which the ids rise. The ids of members are sparse and in no order.
NETWORK = {
    # Half of the tags are among the interests of the circle in which the thread began.
    "message_tags": f"""
        select message_key(m) as message_id,
            scatter(tag_at(uniform(if(uniform(i, 'topical') < 0.5, poster_of(p) // {CIRCLE} * 8 + i % 8, i), 'tag')), {TAGS}) as tag_id
        from (select i, i * 2 // 3 as m, post_of(m) as p from range({MESSAGES * 3 // 2}) r(i))""",
    "messages": f"""
        select message_key(i) as id, member_key(if(i = p, poster, acquaintance(poster, 0.5, i))) as author_id,
            if(i = p, scatter(zipf({FORUMS}, 300, near(uniform(p, 'poster'), 0.7, i)), {FORUMS}), null) as forum_id,
            if(i = p, null, message_key(p)) as parent_id,
            date '2023-01-01' + (i * 1095 // {MESSAGES})::integer as created
        from (select i, post_of(i) as p, poster_of(p) as poster from range({MESSAGES}) r(i))""",
    "likes": f"""
        select member_key(member_at(i / {LIKES})) as member_id,
            message_key(round_down(below({MESSAGES}, i, 'liked'), skewed(13, i, 'viral'))) as message_id
        from range({LIKES}) r(i)""",
    # Each friendship has a row in both directions.
    "friendships": f"""
        with pairs as (select member_at(i / {FRIENDSHIPS}) as a, acquaintance(a, 0.5, i) as b from range({FRIENDSHIPS}) r(i))
        select member_key(a) as member_id, member_key(b) as friend_id
        from (select a, b from pairs union select b, a from pairs) where a <> b order by hash(a), b""",
    "forums": f"""
        select scatter(f, {FORUMS}) as id, word(f, 'forum') || ' club' as title,
            if(uniform(f, 'abandoned') < 0.1, null, member_key(member_at(near(f / {FORUMS}, 0.5, f)))) as moderator_id
        from range({FORUMS}) r(f) order by id""",
    "members": f"""
        select member_key(m) as id, 'member-' || m as name,
            (1 + skewed({CITIES}, if(uniform(m, 'moved') < 0.2, {MEMBERS} + m, m // {CIRCLE}), 'city'))::integer as city_id
        from range({MEMBERS}) r(m) order by hash(m)""",
    "cities": f"""
        select (c + 1)::integer as id, word(c, 'city') as name, country_code(skewed({COUNTRIES}, c, 'country')) as country
        from range({CITIES}) r(c)""",
    "countries": f"select country_code(c) as code, 'country-' || c as name from range({COUNTRIES}) r(c)",
    "tags": f"""
        select scatter(t, {TAGS}) as id, 'tag-' || t as name, (1 + skewed({TAG_CLASSES}, t, 'class'))::integer as class_id
        from range({TAGS}) r(t) order by id""",
    "tag_classes": names([f"class-{c}" for c in range(TAG_CLASSES)]),
}


def write(table, query):
    # One thread for each table keeps the order of its rows.
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    db.execute(DEFINITIONS)
    pyarrow.parquet.write_table(db.sql(query).to_arrow_table(), directory / f"{table}.parquet")


directory.mkdir(parents=True, exist_ok=True)
tables = FILMS | NETWORK
with concurrent.futures.ThreadPoolExecutor(2) as pool:
    list(pool.map(write, tables, tables.values()))
