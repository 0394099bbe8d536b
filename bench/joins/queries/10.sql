select a.name as author, count(*) as likes
from members a
  join messages m on m.author_id = a.id
  join likes l on l.message_id = m.id
  join message_tags mt on mt.message_id = m.id
  join tags t on t.id = mt.tag_id
where t.name = 'tag-5'
group by a.name
order by likes desc, author
limit 100
