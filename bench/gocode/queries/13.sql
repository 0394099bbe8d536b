select split_part(url, '/', 3) as host, regexp_extract(url, '[?&]campaign=([^&]*)', 1) as campaign,
    regexp_extract(agent, '(Firefox|Chrome|Safari)/\d+', 1) as browser, sum(bytes)::bigint as bytes
from read_ndjson('$input/requests.jsonl', columns = {URL: 'text', Agent: 'text', Bytes: 'bigint'})
group by all
