with words as (
    select label, unnest(string_split(body, ' ')) as word
    from read_ndjson('$input/pages.jsonl', columns = {Label: 'text', Body: 'text'})),
counts as materialized (select label, word, count(*) as n from words group by all)
select label, word, ln(n / total) as score
from counts join (select label, sum(n)::bigint as total from counts group by label) using (label)
