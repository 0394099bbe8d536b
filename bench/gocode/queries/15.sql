select device, sum(value)::bigint as total
from read_csv('$input/readings.csv.gz', auto_detect = false, header = true,
    columns = {device: 'text', status: 'text', time: 'bigint', value: 'bigint'})
where status = 'ok' group by device
