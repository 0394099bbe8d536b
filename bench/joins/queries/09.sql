select f.id as forum, f.title as title, count(*) as replies
from messages reply
  join messages post on post.id = reply.parent_id
  join message_tags mt on mt.message_id = reply.id
  join tags t on t.id = mt.tag_id
  join tag_classes tc on tc.id = t.class_id
  join forums f on f.id = post.forum_id
  join members m on m.id = f.moderator_id
  join cities c on c.id = m.city_id
  join countries n on n.code = c.country
where tc.name = 'class-2' and n.name = 'country-0'
group by f.id, f.title
order by replies desc, forum
limit 20
