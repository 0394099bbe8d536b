-- Friendships are distinct, so the semi join equals the inner join that JoinAll gets. With an inner join, DuckDB and Polars
-- pair each friendship with all messages of one friend first. That takes over a minute, and would distort the mean.
select c.country as country, count(*) as replies
from messages reply
  join messages post on post.id = reply.parent_id
  semi join friendships f on f.member_id = reply.author_id and f.friend_id = post.author_id
  join members m on m.id = reply.author_id
  join cities c on c.id = m.city_id
where post.parent_id is null
group by c.country
order by country
