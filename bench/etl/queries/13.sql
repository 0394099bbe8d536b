with matches as materialized (
    select regexp_extract(line, '^(\S+) \S+ \S+ \[([^\]]+)\] "(\S+) (\S+) [^"]*" (\d+) (\d+) "([^"]*)" "([^"]*)"$',
        ['ip', 'ts', 'method', 'path', 'status', 'bytes', 'referrer', 'agent']) as m
    from read_csv('$input/access.log', auto_detect = false, columns = {line: 'text'}, delim = '\t', quote = ''))
select m.ip, strptime(m.ts, '%d/%b/%Y:%H:%M:%S %z') as ts, m.method, m.path, m.status::bigint as status,
    m.bytes::bigint as bytes, m.referrer, m.agent
from matches where m.ip <> ''
