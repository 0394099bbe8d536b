select t2.name as tag, count(*) as replies
from tags t1
  join message_tags mt1 on mt1.tag_id = t1.id
  join messages reply on reply.parent_id = mt1.message_id
  join message_tags mt2 on mt2.message_id = reply.id
  join tags t2 on t2.id = mt2.tag_id
where t1.name = 'tag-20' and t2.name <> 'tag-20'
group by t2.name
order by replies desc, tag
limit 100
