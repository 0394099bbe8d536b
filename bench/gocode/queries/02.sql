with words as (
    select split_part(url, '/', 3) as host, unnest(string_split(body, ' ')) as word
    from read_ndjson('$input/pages.jsonl', columns = {URL: 'text', Body: 'text'})),
counts as (select host, word, count(*) as count from words group by all)
select host, arg_min({word: word, count: count}, (-count, word), 10) as terms from counts group by host
