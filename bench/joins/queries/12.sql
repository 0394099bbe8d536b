select t2.name as tag, count(*) as posts
from members me
  join friendships f1 on f1.member_id = me.id
  join friendships f2 on f2.member_id = f1.friend_id
  join messages post on post.author_id = f2.friend_id
  join message_tags mt1 on mt1.message_id = post.id
  join tags t1 on t1.id = mt1.tag_id
  join message_tags mt2 on mt2.message_id = post.id
  join tags t2 on t2.id = mt2.tag_id
where me.name = 'member-600' and post.parent_id is null and t1.name = 'tag-10' and t2.name <> 'tag-10'
group by t2.name
order by posts desc, tag
limit 10
