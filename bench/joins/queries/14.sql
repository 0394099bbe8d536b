select c1.id as city, count(*) as triangles
from cities c1
  join members m1 on m1.city_id = c1.id
  join friendships f1 on f1.member_id = m1.id
  join members m2 on m2.id = f1.friend_id
  join cities c2 on c2.id = m2.city_id
  join friendships f2 on f2.member_id = m2.id
  join members m3 on m3.id = f2.friend_id
  join cities c3 on c3.id = m3.city_id
  join friendships f3 on f3.member_id = m1.id and f3.friend_id = m3.id
where c1.country = 'AA' and c2.country = 'AA' and c3.country = 'AA' and f1.member_id < f1.friend_id and f2.member_id < f2.friend_id
group by c1.id
order by triangles desc, city
limit 20
