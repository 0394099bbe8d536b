select device, sum(value)::bigint as total
from read_ndjson('$input/readings/*.jsonl', columns = {Device: 'text', Status: 'text', Value: 'bigint'})
where status = 'ok' group by device
