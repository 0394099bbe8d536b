with lines as (
    select string_split(line, ' ') as words
    from read_csv('$input/text.txt', auto_detect = false, columns = {line: 'text'}, delim = '\t', quote = ''))
select first, second, third, count(*) as count
from (select unnest(words[:-3]) as first, unnest(words[2:-2]) as second, unnest(words[3:]) as third from lines)
group by all having count(*) > 1
