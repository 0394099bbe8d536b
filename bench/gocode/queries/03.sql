with words as (
    select id as page, unnest(string_split(body, ' ')) as word
    from read_ndjson('$input/pages.jsonl', columns = {ID: 'bigint', Body: 'text'})),
counts as (select word, page, count(*) as count from words group by all)
select word, [{page: p.page, count: -p.negated} for p in list_sort(list({negated: -count, page: page}))] as postings
from counts group by word
